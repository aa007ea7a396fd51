import DistributedLocks
import LinuxTestSupport
import Testing

@testable import ZooKeeperLocks
@testable import ZooKeeperServerSupport

/// Which certificates of real servers are accepted, and what is said of the others.
@Suite(.timeLimit(.minutes(5))) struct ServerCertificateTests {
    @Test(arguments: CertificateCase.all)
    func `A certificate has to be for the server's name, valid, and issued by the authority`(
        _ certificate: CertificateCase
    ) async throws {
        let failures = try await certificate.failures(scheme: "zookeepers") { certificates, body in
            let tls = TLSPort(certificates: certificates)
            return try await TestZooKeeperServer.with(.init(tls: tls)) { server in
                try await body(server.securePort())
            }
        } makeService: { url in
            LockService(try ZooKeeperStore("\(url)timeout=40s&session-timeout=40s"))
        }
        #expect(failures == [])
    }
}
