import DistributedLocks
import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

@Suite(.timeLimit(.minutes(10))) struct UpgradeTests {
    @Test(arguments: [0, 1])
    func `A reader loses the lock if one of its new nodes is deleted while it becomes the writer`(_ index: Int)
        async throws
    {
        try await FakeStores.with("&recipe=both") { store, server in
            let request = try FakeStores.request("a", mode: .shared)
            _ = try await store.acquire(request)
            let readers = try await server.command { $0.nodes(of: "/locks/a") }
            #expect(readers.count == 2)

            // The writer's nodes are made, and the answer is lost.
            try await server.command { $0.faults = [FakeFault(action: .mute, code: .multi, path: "/locks/a/")] }
            let change = Task { try await store.changeMode(of: request.claim, to: .exclusive) }
            try await waitUntil("the writer's nodes") {
                try await server.command { $0.nodes(of: "/locks/a").count } == 4
            }
            try await server.command { zooKeeper in
                let writers = zooKeeper.nodes(of: "/locks/a").filter { !readers.contains($0) }
                try zooKeeper.delete("/locks/a/\(writers[index])")
                zooKeeper.cutAll(of: 0)
            }

            guard case .notHeld = try await change.value else {
                Issue.record("the lock is held")
                return
            }
            try await waitUntil("the other nodes to go") { try await server.command { $0.nodes(of: "/locks/a") } == [] }
            try #require(try await store.acquire(FakeStores.request("a")).grant != nil)
        }
    }
}

extension FakeZooKeeper {
    /// The names of the nodes below a node, in their order.
    fileprivate func nodes(of path: String) -> [String] {
        (head.node(path)?.children ?? []).map(\.text).sorted()
    }
}
