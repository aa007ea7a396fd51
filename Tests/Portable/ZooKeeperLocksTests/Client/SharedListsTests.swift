import DistributedLocks
import NetworkSupport
import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// Each request for a ZooKeeper lock needs a listing of the lock's children that was made after its own node.
/// Concurrent requests share listings, so that many readers do not cost one each, but never one that was sent before
/// they asked.
///
/// `wants` returns whether to send a request at once. `ended` returns the requests that share the finished listing
/// (`same`), and the one to send now (`next`).
@Suite struct SharedListsTests {
    private struct Request: Identifiable {
        let id: Int
    }

    @Test func `Four listings of a path are sent at once, and further requests share a later one`() {
        var lists = SharedLists<Request>()
        let sent = (1...10).filter { lists.wants(Request(id: $0), of: "/a") }
        #expect(sent == [1, 2, 3, 4])
        let isSent = lists.wants(Request(id: 11), of: "/b")
        #expect(isSent)
        let first = lists.ended(Request(id: 1), of: "/a")
        #expect(first.same.isEmpty && first.next?.id == 5)
        // A request that arrives after listing 5 was sent cannot share it.
        let isLaterSent = lists.wants(Request(id: 12), of: "/a")
        #expect(!isLaterSent)
        for id in 2...4 {
            let end = lists.ended(Request(id: id), of: "/a")
            #expect(end.same.isEmpty && end.next?.id == (id == 2 ? 12 : nil))
        }
        let shared = lists.ended(Request(id: 5), of: "/a")
        #expect(shared.same.map(\.id) == [6, 7, 8, 9, 10] && shared.next == nil)
        let last = lists.ended(Request(id: 12), of: "/a")
        #expect(last.same.isEmpty && last.next == nil)
        #expect(!lists.isEmpty)
        _ = lists.ended(Request(id: 11), of: "/b")
        #expect(lists.isEmpty)
    }

    @Test func `The end of a listing that was never requested changes nothing`() {
        var lists = SharedLists<Request>()
        let end = lists.ended(Request(id: 1), of: "/a")
        #expect(end.same.isEmpty && end.next == nil && lists.isEmpty)
    }

    @Test func `Many readers in one client hold the lock together, and need few listings`() async throws {
        try await FakeZooKeeperServer.with(FakeOptions(tick: .seconds(2))) { server in
            let store = try ZooKeeperStore("zookeeper://\(server.addresses)/locks?session-timeout=40s&timeout=60s")
            let count = 300
            let grants = try await withThrowingTaskGroup(of: Bool.self) { group in
                for _ in 0..<count {
                    let request = try FakeStores.request("job", mode: .shared)
                    group.addTask {
                        guard case .granted = try await store.acquire(request) else { return false }
                        return true
                    }
                }
                return try await group.reduce(into: 0) { $0 += $1 ? 1 : 0 }
            }
            await store.close()
            #expect(grants == count)
            let lists = try await server.command { $0.requestCounts[.getChildren] ?? 0 }
            #expect(lists < count / 2, "\(lists) lists for \(count) readers")
        }
    }
}
