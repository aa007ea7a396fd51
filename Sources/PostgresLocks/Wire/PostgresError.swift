import DistributedLocks
import NIOCore
import NetworkSupport

/// An error or a notice from a PostgreSQL server, and what it means for a retry or a login.
///
/// Only the code, a shortened message and the routine are kept. The detail and the context are dropped, since they may
/// quote data.
struct PostgresError: Error, Hashable, Sendable {
    /// The SQLSTATE (https://www.postgresql.org/docs/current/errcodes-appendix.html).
    var code: String
    var message: String
    /// The function in the server's source that has raised the error. Unlike the message, it is never translated.
    var routine = ""
}

extension PostgresError {
    /// Parses the body of an `ErrorResponse` or a `NoticeResponse`; `nil` if it is malformed.
    init?(fields: inout ByteBuffer) {
        self.init(code: "XX000", message: "")
        while let type: UInt8 = fields.readInteger(), type != 0 {
            guard let value = fields.readNullTerminatedString() else { return nil }
            switch Unicode.Scalar(type) {
            case "C" where value.utf8.count == 5 && value.utf8.allSatisfy { (48...90).contains($0) }: code = value
            case "M": message = excerpt(value)
            case "R": routine = value
            default: break
            }
        }
    }

    /// Whether a retry may succeed without an operator: timeouts, deadlocks, a restart.
    var isTransient: Bool { code == "55P03" || ["08", "40", "57"].contains(code.prefix(2)) }

    /// The text for users: the message, a remedy, and the code in the form that `LockError.cause` reads.
    func reason(_ remedy: String? = nil) -> String {
        "\(message)\(remedy.map { "; \($0)" } ?? "") \(LockError.Cause.server(code: code))"
    }

    /// Classifies an error of the login. Poolers use one code for everything, so for their errors the text decides.
    ///
    /// With `needsSASLprep`, the password is not ASCII, and a denial adds that this client does not normalize it.
    func loginFailure(needsSASLprep: Bool) -> ConnectionFailure {
        func poolerSays(_ words: String...) -> Bool {
            ["08P01", "XX000"].contains(code) && words.contains { message.contains($0) }
        }
        if code == "53300" || poolerSays("no more connections", "Max client connections", "client connections exceeded")
        {
            var failure = ConnectionFailure(.passing, reason("raise the connection limit, or use a pooler"))
            failure.isFull = true
            return failure
        }
        // Supavisor puts the name between these words.
        let isUnknownTenant = poolerSays("tenant/user") && poolerSays("not found")
        if code == "28P01" || isUnknownTenant
            || poolerSays(
                "authentication failed",
                "no such user",
                "failed to authenticate",
                "user not found",
                "Wrong password"
            )
        {
            let more = needsSASLprep ? "; this client lacks SASLprep, so give the password in Unicode form NFKC" : ""
            return ConnectionFailure(.denied, reason("check the user and the password" + more))
        }
        if code == "28000" || poolerSays("SSL required", "login rejected") {
            return ConnectionFailure(.denied, reason("check the user, sslmode, and the server's pg_hba.conf"))
        }
        if code == "42501" { return ConnectionFailure(.denied, reason("grant CONNECT on the database")) }
        if code == "3D000" || poolerSays("no such database") {
            return ConnectionFailure(.failed, reason("name an existing database: postgres://user@host/database"))
        }
        if ["22", "42"].contains(code.prefix(2)) || poolerSays("unsupported startup parameter") {
            return ConnectionFailure(.failed, reason("check options= in the URL, and PGOPTIONS"))
        }
        var failure = ConnectionFailure(.passing, reason())
        failure.mayBeDenial = code == "XX000"
        return failure
    }
}
