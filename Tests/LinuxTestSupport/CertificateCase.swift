package import DistributedLocks
import TestSupport

/// A server with a certificate, and how clients that check this certificate fare.
package struct CertificateCase: Sendable, CustomStringConvertible {
    /// A client that takes and gives back a lock.
    package struct Attempt: Sendable {
        /// The host in the URL.
        var host = "localhost"
        /// The name that the certificate has to have; the host if `nil`.
        var serverName: String?
        /// Whether the client trusts the authority that has issued the certificate.
        var isAuthorityTrusted = true
        /// A part of the error; `nil` if the certificate is accepted.
        var error: String?
    }

    package let description: String
    /// The names in the certificate, as `openssl` writes them.
    var names = ["DNS:localhost"]
    var flaw = TestCertificates.Flaw.none
    let attempts: [Attempt]

    /// Runs the server, and all attempts.
    ///
    /// - Parameters:
    ///   - scheme: The scheme of the URLs.
    ///   - withServer: Runs a server with certificates while its body runs, which gets the port.
    ///   - makeService: Makes a service for a URL. The URL ends with `&`, so that options can follow.
    /// - Returns: A sentence for each attempt that did not end as it should.
    /// - Throws: What `withServer` and `makeService` throw.
    package func failures(
        scheme: String,
        withServer: (TestCertificates, (Int) async throws -> [String]) async throws -> [String],
        makeService: @escaping (String) throws -> LockService
    ) async throws -> [String] {
        let certificates = try await TestCertificates.make(names: names, flaw: flaw)
        let others = try await TestCertificates.make()
        return try await withServer(certificates) { port in
            var failures: [String] = []
            for attempt in attempts {
                let authority = (attempt.isAuthorityTrusted ? certificates : others).authority.certificate
                let name = attempt.serverName.map { "server-name=\($0)&" } ?? ""
                let url = "\(scheme)://\(attempt.host):\(port)?ca=\(authority)&\(name)"
                let error = try await Self.error(of: try makeService(url))
                let isExpected = attempt.error.map { error?.contains($0) == true } ?? (error == nil)
                if !isExpected { failures.append("\(attempt): \(error ?? "accepted")") }
            }
            return failures
        }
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
    package static let all = [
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
