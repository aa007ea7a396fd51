import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// TLS connections to a real ZooKeeper server. The client must refuse a certificate for another name, and its errors
/// must point to TLS if only one side uses it.
@Suite(.timeLimit(.minutes(10))) struct EncryptionTests {
    /// On a busy machine a server needs seconds for its first handshakes, and an attempt to connect gets a sixth of
    /// this time.
    private static let waitLimit = Duration.seconds(40)

    private func store(_ port: Int, _ change: (inout ZooKeeperTLS) -> Void) throws -> ZooKeeperStore {
        var configuration = ZooKeeperConfiguration(addresses: [ZooKeeperAddress(host: "localhost", port: port)])
        configuration.sessionTimeout = Self.waitLimit
        configuration.requestTimeout = Self.waitLimit
        var tls = ZooKeeperTLS()
        change(&tls)
        configuration.tls = tls
        return try ZooKeeperStore(configuration)
    }

    /// Expects that an acquire fails as unreachable, and returns the error's text.
    private func refusal(of store: ZooKeeperStore, _ location: SourceLocation = #_sourceLocation) async throws -> String
    {
        try await closing(LockService(store)) { service in
            await expectError("unreachable", sourceLocation: location) {
                try await service.lock("job").acquire(timeout: Self.waitLimit)
            }
        }
    }

    @Test func `A mismatch between port and TLS, and a certificate for another name, are named in the error`()
        async throws
    {
        let certificates = try await TestCertificates.make(names: ["DNS:elsewhere.example"])
        try await TestZooKeeperServer.with(.init(tls: .init(certificates: certificates))) { server in
            let port = try await server.securePort()
            let root = certificates.authority.certificate
            let misnamed = try await refusal(of: store(port) { $0.trustRoots = root })
            #expect(misnamed.contains("certificate"), "\(misnamed)")
            // The same certificate is accepted if the client expects its name.
            let named = LockService(
                try store(port) {
                    $0.trustRoots = root
                    $0.serverName = "elsewhere.example"
                }
            )
            let lease = try await named.lock("job").acquire()
            #expect(await lease.release() == .released)
            await named.close()
            let plain = try await refusal(of: store(server.port) { $0.trustRoots = root })
            #expect(plain.contains("TLS"), "\(plain)")
            let naive = try await refusal(of: ZooKeeperScene.makeStore(port: port, "/locks"))
            #expect(naive.contains("TLS"), "\(naive)")
        }
    }
}
