import DistributedLocks
import LinuxTestSupport
import TestSupport
import Testing

@testable import ZooKeeperLocks
@testable import ZooKeeperServerSupport

/// Connections with TLS.
@Suite(.timeLimit(.minutes(3))) struct EncryptionTests {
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

    @Test func `Locks work over TLS, and errors name the fault of a certificate`() async throws {
        let ours = try await TestCertificates.make()
        let strangers = try await TestCertificates.make()
        let tls = TLSPort(certificates: ours, clients: .must)
        try await TestZooKeeperServer.with(.init(tls: tls)) { server in
            let port = try await server.securePort()
            let urls = ["localhost", "127.0.0.1"].map {
                "zookeepers://\($0):\(port)/locks?session-timeout=40s&timeout=40s&\(ours.query)"
            }
            let services = try urls.map { LockService(try ZooKeeperStore($0)) }
            let lease = try await services[0].lock("job").acquire()
            let waiter = Task { try await services[1].lock("job").acquire() }
            try await waitUntil("a waiter") { try await services[0].status(of: "job").waiters.count == 1 }
            #expect(await lease.release() == .released)
            try await waiter.turn(after: lease)
            for service in services { await service.close() }
            for bad in [BadServer.hangsUp, .silent] {
                try await bad.serve(at: "127.0.0.2", port) {
                    let hosts = "127.0.0.2:\(port),localhost:\(port)"
                    let url = "zookeepers://\(hosts)/locks?session-timeout=40s&timeout=40s&\(ours.query)"
                    let service = LockService(try ZooKeeperStore(url))
                    let lease = try await service.lock("job").acquire(timeout: Self.waitLimit)
                    #expect(await lease.release() == .released)
                    await service.close()
                }
            }
            #expect(try await server.inspector().children("/locks/job").isEmpty)

            let untrusted = try await refusal(of: store(port) { $0.trustRoots = strangers.authority.certificate })
            #expect(untrusted.contains("its certificate is not trusted"), "\(untrusted)")
            let anonymous = try await refusal(of: store(port) { $0.trustRoots = ours.authority.certificate })
            #expect(!anonymous.contains(".cc:"), "\(anonymous)")
            let stranger = try store(port) {
                $0.trustRoots = ours.authority.certificate
                $0.certificateChain = strangers.client.certificate
                $0.privateKey = strangers.client.key
            }
            #expect(try await !refusal(of: stranger).contains(".cc:"))
        }
    }

    @Test func `The wrong port, and another server's certificate`() async throws {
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
            let naive = try await refusal(of: FaultScene.makeStore(port: port, "/locks"))
            #expect(naive.contains("TLS"), "\(naive)")
        }
    }
}
