import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// Connections with TLS.
@Suite(.timeLimit(.minutes(10))) struct EncryptionTests {
    /// A server takes seconds for its first handshakes where others are busy, and an attempt has a sixth of this.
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

    /// What is said of a server that cannot be used.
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
            // It is what it says under its own name.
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
