import TestSupport
import Testing

@testable import DistributedLocks
@testable import KubernetesLocks
@testable import ServerSupport

// An API server that stops closes its port and its idle connections, and then waits for open watches.
extension ClusterTests {
    /// No renewal is due during the test, so only the end of the idle connection can make the holder look.
    @Test func `A holder closes its watch when the server refuses connections, and only then`() async throws {
        try await withLastingWatches(in: TestNamespace()) { locks, other, proxy in
            @Sendable func isWatch(_ request: String) -> Bool { request.contains("watch=1") }
            let lease = try await locks.lock("a", options: long).acquire()
            try await waitUntil("the watch") { proxy.requests.contains(where: isWatch) }

            // A load balancer ends idle connections too.
            let before = proxy.acceptedCount
            proxy.cut(except: isWatch)
            try await waitUntil("a new connection") { proxy.acceptedCount > before }
            #expect(try await locks.status(of: "a").holders.count == 1)
            #expect(proxy.requests.count(where: isWatch) == 1)

            proxy.refuse()
            proxy.cut(except: isWatch)
            try await waitUntil("the end of the watch") { proxy.connectionCount == 0 }

            try proxy.accept()
            #expect(lease.state.lossReason == nil)
            #expect(try await other.forceRelease("a").count == 1)
            try await waitUntil("the loss, which a new watch reports") { lease.state.lossReason != nil }
        }
    }
}
