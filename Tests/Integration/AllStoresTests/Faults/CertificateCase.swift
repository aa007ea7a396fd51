import DistributedLocks
import TestSupport

@testable import ServerSupport

/// A server with a certificate, and how clients that check this certificate fare.
struct CertificateCase: Sendable, CustomStringConvertible {
    /// A client that takes and gives back a lock.
    struct Attempt: Sendable {
        /// The host in the URL.
        var host = "localhost"
        /// The name that the certificate has to have; the host if `nil`.
        var serverName: String?
        /// Whether the client trusts the authority that has issued the certificate.
        var isAuthorityTrusted = true
        /// A part of the error; `nil` if the certificate is accepted.
        var error: String?
    }

    let description: String
    /// The names in the certificate, as `openssl` writes them.
    var names = ["DNS:localhost"]
    var flaw = TestCertificates.Flaw.none
    let attempts: [Attempt]

    /// Runs a server, and all attempts.
    ///
    /// - Returns: A sentence for each attempt that did not end as it should.
    func failures(on store: TestedStore) async throws -> [String] {
        let certificates = try await TestCertificates.make(names: names, flaw: flaw)
        let others = try await TestCertificates.make()
        var failures: [String] = []
        try await store.withServer(ServerNeeds(tls: TLSPort(certificates: certificates))) { target in
            for attempt in attempts {
                let authority = (attempt.isAuthorityTrusted ? certificates : others).authority.certificate
                var client = ClientOptions.patient
                client.hosts = "\(attempt.host):\(target.port)"
                client.tls = ClientOptions.TLS(authority: authority, serverName: attempt.serverName)
                let error = try await Self.error(of: LockService(try target.open(client)))
                let isExpected = attempt.error.map { error?.contains($0) == true } ?? (error == nil)
                if !isExpected { failures.append("\(attempt): \(error ?? "accepted")") }
            }
        }
        return failures
    }

    /// Why the server of a service is unreachable; `nil` if a lock can be taken.
    private static func error(of service: LockService) async throws -> String? {
        defer { Task { await service.close() } }
        do {
            await (try await service.lock("job").acquire(timeout: .seconds(40))).release()
            return nil
        } catch let error as LockError {
            guard case .unreachable(_, let reason) = error else { return "not unreachable, but: \(error)" }
            return reason
        }
    }
}

extension CertificateCase {
    static let all = [
        CertificateCase(
            description: "a certificate for a name counts for that name only",
            attempts: [
                Attempt(),
                Attempt(host: "127.0.0.1", serverName: "localhost"),
                Attempt(host: "127.0.0.1", error: "not for 127.0.0.1 but for localhost"),
                Attempt(serverName: "db.example.org", error: "not for db.example.org but for localhost"),
                Attempt(isAuthorityTrusted: false, error: "its certificate is not trusted"),
            ]
        ),
        CertificateCase(
            description: "a certificate for an address counts for that address only",
            names: ["IP:127.0.0.1"],
            attempts: [
                Attempt(host: "127.0.0.1"),
                Attempt(error: "not for localhost but for 127.0.0.1"),
                Attempt(host: "127.0.0.1", serverName: "localhost", error: "not for localhost but for 127.0.0.1"),
            ]
        ),
        CertificateCase(
            description: "a certificate for another address is refused",
            names: ["IP:127.0.0.2"],
            attempts: [Attempt(host: "127.0.0.1", error: "not for 127.0.0.1 but for 127.0.0.2")]
        ),
        CertificateCase(
            description: "the right address does not make up for another name",
            names: ["DNS:elsewhere.example", "IP:127.0.0.1"],
            attempts: [
                Attempt(error: "not for localhost but for elsewhere.example, 127.0.0.1"),
                Attempt(host: "127.0.0.1"),
            ]
        ),
        refused("a common name is not looked at", .commonNameOnly, "it has no subject alternative names"),
        refused("an expired certificate is refused", .expired, "it expired at 20"),
        refused("a certificate for clients is refused", .forClients, "not a server certificate"),
        refused("a certificate that was issued by itself is refused", .selfSigned, "it is self-signed"),
    ]

    private static func refused(
        _ description: String,
        _ flaw: TestCertificates.Flaw,
        _ error: String
    ) -> CertificateCase {
        CertificateCase(description: description, flaw: flaw, attempts: [Attempt(error: error)])
    }
}
