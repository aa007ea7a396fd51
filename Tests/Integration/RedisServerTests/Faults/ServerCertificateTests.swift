import DistributedLocks
import Foundation
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

/// Trust in a certificate by its fingerprint.
@Suite(.timeLimit(.minutes(10))) struct ServerCertificateTests {
    /// As `openssl` prints it.
    private static func fingerprint(of path: String) async throws -> String {
        let folder = TemporaryFolder()
        let file = folder.file("fingerprint")
        try await blocking {
            try ChildProgram.run(["openssl", "x509", "-in", path, "-noout", "-fingerprint", "-sha256", "-out", file])
        }
        return try String(contentsOfFile: file, encoding: .utf8).split { $0 == "=" || $0.isNewline }.last.map(
            String.init
        ) ?? ""
    }

    @Test func `A plain URL for a port with TLS gets the scheme as a hint`() async throws {
        let certificates = try await TestCertificates.make(names: ["DNS:localhost"], flaw: .none)
        try await TestRedisServer.with(.system, .init(tls: .init(certificates: certificates))) { server in
            let url = "redis://127.0.0.1:\(try #require(server.tlsPort))\(TestRedisServer.longTimeouts)"
            _ = try await closing(LockService(try RedisStore(url))) { client in
                await expectError("unreachable", saying: "rediss://") { try await client.lock("job").tryAcquire() }
            }
        }
    }

    @Test(arguments: [TestCertificates.Flaw.selfSigned, .none])
    func `A fingerprint trusts that certificate alone, whatever its name and issuer`(_ flaw: TestCertificates.Flaw)
        async throws
    {
        let certificates = try await TestCertificates.make(names: ["DNS:another.example.org"], flaw: flaw)
        let own = try await Self.fingerprint(of: certificates.server.certificate)
        // The server sends this one too, as part of its chain.
        let authority = try await Self.fingerprint(of: certificates.authority.certificate)
        try await TestRedisServer.with(.system, .init(tls: .init(certificates: certificates))) { server in
            let url = "rediss://localhost:\(try #require(server.tlsPort))\(TestRedisServer.longTimeouts)&fingerprint="
            let digits = own.lowercased().filter { $0 != ":" }
            for trusted in [own, "\(authority),\(digits)"] {
                _ = try await closing(LockService(try RedisStore(url + trusted))) {
                    try await $0.lock("job").expectFree()
                }
            }
            _ = try await closing(LockService(try RedisStore(url + authority))) { client in
                await expectError("unreachable", saying: "another fingerprint, \(digits)") {
                    try await client.lock("job").acquire()
                }
            }
            for wrong in [
                "", String(digits.dropLast()), digits + ",", digits + "&ca=" + certificates.authority.certificate,
            ] {
                await expectError("invalid", saying: "fingerprint") { try RedisStore(url + wrong) }
            }
        }
    }
}
