import Crypto
import DistributedLocks
import NIOCore
import NetworkSupport

/// The login to a PostgreSQL server, from the startup message to the first `ReadyForQuery`: a state machine without
/// I/O.
///
/// The server chooses the method, but these rules hold whatever it asks for:
///
/// - A clear-text password is sent only to this machine, or with TLS to a server that is verified.
/// - With `require_auth=password`, any server with TLS gets it. As in libpq, no other method is accepted then.
/// - Once SCRAM has begun, the server must prove that it knows the password, and cannot change to another method.
/// - With `channel_binding=require`, only SCRAM-SHA-256-PLUS is accepted.
struct Login: Sendable {
    enum Method: String, Sendable {
        case none = "no password"
        case clearText = "a clear-text password"
        case md5 = "an MD5 password"
        case scram = "SCRAM-SHA-256"
        case boundScram = "SCRAM-SHA-256-PLUS"
    }

    /// What the connection does after a message.
    enum Step: Equatable {
        case wait
        case send(ByteBuffer)
        case done
    }

    private enum Stage {
        /// The server has not asked for anything yet.
        case begun
        /// The SCRAM exchange is under way.
        case proving(SCRAM)
        /// The password was sent, or the server's SCRAM proof was verified.
        case answered
        /// The server has accepted the login, and sends its parameters.
        case accepted
    }

    private let configuration: PostgresConfiguration
    private let isLocal: Bool
    private let nonce: String
    /// Called only if the server asks for a password.
    private let findPassword: @Sendable () throws(LockError) -> String?
    private var stage = Stage.begun
    /// The server's certificate in DER; `nil` without TLS.
    var certificate: [UInt8]?
    private(set) var method = Method.none
    /// The pid that the server has announced. A pooler makes one up.
    private(set) var process: Int32?

    init(
        _ configuration: PostgresConfiguration,
        isLocal: Bool,
        nonce: String,
        password: @escaping @Sendable () throws(LockError) -> String?
    ) {
        (self.configuration, self.isLocal, self.nonce) = (configuration, isLocal, nonce)
        findPassword = password
    }

    var startupMessage: ByteBuffer {
        let parameters: [(String, String?)] = [
            ("user", configuration.role), ("database", configuration.database), ("client_encoding", "UTF8"),
            ("application_name", configuration.applicationName), ("options", configuration.serverOptions),
        ]
        return ByteBuffer(message: nil) {
            $0.writeInteger(Int32(3 << 16))
            for case (let name, let value?) in parameters { $0.writeString("\(name)\0\(value)\0") }
            $0.writeString("\0")
        }
    }

    mutating func received(_ message: BackendMessage) throws(ConnectionFailure) -> Step {
        // The kinds of authentication message: 0 success, 3 clear text, 5 MD5, 10 the SASL mechanisms, 11 the SASL
        // challenge, 12 the server's SASL proof.
        switch (message, stage) {
        case (.error(let error), .proving(let scram)): throw error.loginFailure(needsSASLprep: scram.needsSASLprep)
        case (.error(let error), _): throw error.loginFailure(needsSASLprep: false)
        case (.parameter("crdb_version", _), .accepted): throw Self.otherDatabase("CockroachDB")
        case (.parameter("server_version", let version), .accepted) where version.contains("-YB-"):
            throw Self.otherDatabase("YugabyteDB")
        case (.notice, _), (.parameter, .accepted): break
        case (.backendKey(let pid), .accepted): process = pid
        case (.ready, .accepted): return .done
        case (.authentication(0, _), .begun), (.authentication(0, _), .answered):
            try use(method)
            stage = .accepted
        case (.authentication(10, let mechanisms), .begun): return try beginSCRAM(mechanisms)
        case (.authentication(let kind, let salt), .begun):
            let answer = try answer(kind, salt: salt)
            stage = .answered
            return .send(ByteBuffer(message: "p") { $0.writeNullTerminatedString(answer) })
        case (.authentication(11, let challenge), .proving(var scram)):
            let answer = try scram.finalMessage(for: String(decoding: challenge, as: UTF8.self))
            stage = .proving(scram)
            return .send(ByteBuffer(message: "p") { $0.writeString(answer) })
        case (.authentication(let kind, let proof), .proving(let scram)):
            guard kind == 12, scram.isProven(by: String(decoding: proof, as: UTF8.self)) else {
                throw ConnectionFailure(.unusable, "it has not proved that it knows the password; check the host")
            }
            stage = .answered
        default: throw .violation("an unexpected message during the login")
        }
        return .wait
    }

    /// The password in the form that the server has asked for: clear text, or salted MD5.
    private mutating func answer(_ kind: Int32, salt: [UInt8]) throws(ConnectionFailure) -> String {
        switch kind {
        case 3:
            try use(.clearText)
            try checkRecipientOfClearText()
            return try password()
        case 5:
            try use(.md5)
            let stored = String(hex: Insecure.MD5.hash(data: Array((try password() + configuration.role).utf8)))
            return "md5" + String(hex: Insecure.MD5.hash(data: Array(stored.utf8) + salt))
        default: throw Self.unknownMethod
        }
    }

    private func checkRecipientOfClearText() throws(ConnectionFailure) {
        if isLocal { return }
        guard certificate != nil else {
            throw ConnectionFailure(.denied, "it asks for a clear-text password without TLS; use TLS or SCRAM")
        }
        guard configuration.tls?.verification == .full || configuration.requiresClearTextLogin else {
            let remedy = "add sslmode=verify-full to the URL, or require_auth=password to trust any server"
            throw ConnectionFailure(.denied, "it asks for a clear-text password, and is not verified; \(remedy)")
        }
    }

    private mutating func beginSCRAM(_ list: [UInt8]) throws(ConnectionFailure) -> Step {
        let offered = list.split(separator: 0).map { Method(rawValue: String(decoding: $0, as: UTF8.self)) }
        let hash = configuration.channelBinding == .disable ? nil : certificate.flatMap(CertificateHash.of)
        let binding: SCRAM.Binding? = hash.map { offered.contains(.boundScram) ? .endPoint($0) : .notOffered }
        let scram = SCRAM(password: try password(), nonce: nonce, binding: binding ?? .unsupported)
        try use(scram.isBound ? .boundScram : .scram)
        guard offered.contains(method) else { throw Self.unknownMethod }
        stage = .proving(scram)
        let message = ByteBuffer(message: "p") {
            $0.writeNullTerminatedString(method.rawValue)
            $0.writeInteger(Int32(scram.firstMessage.utf8.count))
            $0.writeString(scram.firstMessage)
        }
        return .send(message)
    }

    /// Records the method, and refuses it if the configuration requires another one.
    private mutating func use(_ chosen: Method) throws(ConnectionFailure) {
        method = chosen
        if configuration.requiresClearTextLogin, method != .clearText {
            let remedy = "require_auth=password accepts only a clear-text password; leave it out"
            throw ConnectionFailure(.denied, "the login would use \(method.rawValue); \(remedy)")
        }
        guard configuration.channelBinding == .require, method != .boundScram else { return }
        let remedy = "channel_binding=require needs TLS and SCRAM-SHA-256-PLUS"
        throw ConnectionFailure(.denied, "the login would use \(method.rawValue); \(remedy)")
    }

    private func password() throws(ConnectionFailure) -> String {
        do {
            if let password = try findPassword() { return password }
        } catch {
            throw ConnectionFailure(error)
        }
        throw ConnectionFailure(.denied, "it asks for a password; use PGPASSWORD, ~/.pgpass or password-file")
    }

    /// Refuses a database that only speaks PostgreSQL's protocol. CockroachDB lacks the advisory locks of sessions
    /// (https://github.com/cockroachdb/cockroach/issues/13546). YugabyteDB lacks `ctid`, and its "read committed" can
    /// mean snapshot isolation.
    private static func otherDatabase(_ name: String) -> ConnectionFailure {
        ConnectionFailure(.failed, "it is \(name), which lacks features that the locks need; use PostgreSQL itself")
    }

    private static let unknownMethod = ConnectionFailure(
        .denied,
        "it asks for GSSAPI, OAuth or another unsupported login; allow scram-sha-256 or cert in pg_hba.conf"
    )
}
