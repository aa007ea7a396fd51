import DistributedLocks
import NetworkSupport
import NetworkTestSupport
import TestSupport
import Testing

@testable import ServerSupport

@Suite struct AddressTests {
    /// A server without a quorum accepts connections and hangs up.
    @Test func `A slow server is used although a broken one accepts connections`() async throws {
        try await ZooKeeperUnderTest.with(ServerNeeds()) { target in
            try await FaultProxy<ZooKeeperUnderTest.Wire>.with(ports: [target.port]) { slow in
                slow.delay(.replies, by: .milliseconds(500))
                let port = try Descriptors.freePort()
                // The hosts of a URL are shuffled, but the addresses of a name keep their order.
                let resolver = try FixedResolver("zk", ("127.0.0.1", slow.port), ("127.0.0.2", port))
                var client = ClientOptions.patient
                client.hosts = "zk:1"
                try await BadServer.hangsUp.serve(at: "127.0.0.2", port) {
                    try await target.withService(client, resolver: resolver) { service in
                        let lease = try await service.lock("job").tryAcquire()
                        #expect(lease != nil)
                        await lease?.release()
                    }
                }
            }
        }
    }

    @Test func `A release that waits for a server says so`() async throws {
        try await ZooKeeperUnderTest.with(ServerNeeds()) { target in
            let proxy = try StreamProxy(to: target.port)
            let resolver = try FixedResolver("zk", ("127.0.0.1", proxy.port))
            let log = WarningLog()
            try await target.withService(ClientOptions(hosts: "zk:1"), resolver: resolver, logger: log.logger) {
                service in
                let lease = try await service.lock("job").acquire()
                proxy.end()
                async let release = lease.release()
                try await waitUntil("a warning") { log.all.contains { $0.contains("waiting for the store") } }
                try resolver.set("zk", ("127.0.0.1", target.port))
                // If the connection comes late, the release goes on in the background.
                #expect([.released, .pending].contains(await release))
                #expect(await (try await service.lock("job").acquire()).release() == .released)
            }
        }
    }
}
