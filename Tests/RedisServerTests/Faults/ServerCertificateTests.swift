import DistributedLocks
import LinuxTestSupport
import Testing

@testable import RedisLocks
@testable import RedisServerSupport

/// Which certificates of real servers are accepted, and what is said of the others.
@Suite(.timeLimit(.minutes(3))) struct ServerCertificateTests {
    @Test(arguments: CertificateCase.all)
    func `A certificate has to be for the server's name, valid, and issued by the authority`(
        _ certificate: CertificateCase
    ) async throws {
        let failures = try await certificate.failures(scheme: "rediss") { certificates, body in
            let options = TestRedisServer.Options(tls: .init(certificates: certificates))
            return try await TestRedisServer.with(.system, options) { server in
                try await body(try #require(server.tlsPort))
            }
        } makeService: { url in
            LockService(try RedisStore("\(url)timeout=20s&connect-timeout=20s"))
        }
        #expect(failures == [])
    }
}
