import DistributedLocks
import NetworkSupport
import TestSupport
import Testing

@testable import ServerSupport

@Suite struct AddressTests {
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
