import DistributedLocks
import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// Two races of the ZooKeeper store, on a fake server. Each request creates a node, and the first node holds the lock.
///
/// A try (a request that does not wait) may find the node of another try ahead, which either holds the lock or is about
/// to leave. It must not report a free lock as busy, so it watches that node. A try that holds the lock marks its node
/// by setting the ACL.
///
/// A waiter's node may be deleted together with the holder's. The waiter must not keep a lock for which it has no node.
@Suite struct NoWaitTests {
    /// Runs the body with two stores that have long timeouts, and their fake server.
    private static func withStores(
        _ body: (ZooKeeperStore, ZooKeeperStore, FakeZooKeeperServer) async throws -> Void
    ) async throws {
        try await FakeZooKeeperServer.with(FakeOptions(tick: .seconds(2))) { server in
            let url = "zookeeper://\(server.addresses)/locks?session-timeout=40s&timeout=60s"
            let stores = [try ZooKeeperStore(url), try ZooKeeperStore(url)]
            try await withCleanup({ for store in stores { await store.close() } }) {
                try await body(stores[0], stores[1], server)
            }
        }
    }

    /// Returns the result of a try that finds the node of an earlier try ahead. `operation` is applied to that node's
    /// path once the later try watches it.
    private static func outcome(when operation: @escaping (String) -> Operation) async throws -> Acquisition? {
        var outcome: Acquisition?
        try await withStores { store, other, _ in
            let deadline = other.clock.now.advanced(by: waitTimeout)
            let first = try FakeStores.request("job")
            _ = try await other.acquire(first)
            _ = try await other.release(first.claim)
            let made = try await other.client.send(
                .create(
                    path: "/job/" + NodePrefixes(OwnerID(from: .system), recipe: .curator).prefixes[0],
                    data: NodeText.bytes(OwnerID(from: .system), Holder(label: "asks"), isAsking: true),
                    mode: .ephemeralSequential
                ),
                until: deadline
            )
            guard case .created(let path, _) = made else { throw TimedOut(what: "a node") }
            let request = try FakeStores.request("job", waitLimit: .none)
            let attempt = Task { try await store.acquire(request) }
            try await waitUntil("a watch") { try await store.client.watchCount() == 2 }
            _ = try await other.client.send(operation(path), until: deadline)
            outcome = try await attempt.value
        }
        return outcome
    }

    @Test func `A try gets a lock that no client holds, although an earlier try is still leaving`() async throws {
        try #require(try await Self.outcome(when: { .delete(path: $0) })?.grant != nil)
    }

    @Test func `A try is refused when an earlier try turns out to hold the lock`() async throws {
        let outcome = try await Self.outcome { .setAccess(path: $0, access: [.open]) }
        let contention = try #require(outcome?.contention)
        #expect(contention.holders.first?.label == "asks")
    }

    @Test func `A holder that only tried the lock later marks its node as held, so other tries fail at once`()
        async throws
    {
        try await Self.withStores { store, other, server in
            let request = try FakeStores.request("job", waitLimit: .none)
            try #require(try await store.acquire(request).grant != nil)
            try await waitUntil("a sign") { try await server.command { $0.requestCounts[.setACL] } == 1 }
            // Once the node is marked as held, another try is refused at its first attempt.
            let creations = try await server.command { $0.requestCounts[.create2] ?? 0 }
            let refused = try await other.acquire(FakeStores.request("job", waitLimit: .none))
            try #require(refused.contention != nil)
            #expect(try await server.command { $0.requestCounts[.create2] } == creations + 1)
        }
    }

    /// Deletes the nodes of a holder and of the next in the queue in one transaction, and checks both grants.
    private static func deleteTogether(
        beginsLater: Bool,
        _ check: (ZooKeeperStore, _ first: Grant, _ second: Grant) async throws -> Void
    ) async throws {
        try await withStores { store, other, _ in
            var next = try FakeStores.request("job")
            next.beginsLater = beginsLater
            let first = try #require(try await store.acquire(FakeStores.request("job")).grant)
            let waiter = Task { [next] in try await other.acquire(next) }
            try await waitUntil("a watch") { try await other.client.watchCount() == 2 }
            let deadline = store.clock.now.advanced(by: waitTimeout)
            let reply = try await store.client.send(.getChildren(path: "/job"), until: deadline)
            guard case .children(let nodes) = reply else { throw TestFailure("no list of nodes: \(reply)") }
            let order = try #require(ContenderOrder.order(of: nodes))
            #expect(order.count == 2)
            _ = try await store.client.send(.multi(order.map { .delete(path: "/job/\($0)") }), until: deadline)
            let second = try #require(try await waiter.value.grant)
            try await check(store, first, second)
        }
    }

    /// `beginsLater` is set for work such as a command, for which the store takes a moment to make sure of the grant.
    @Test func `A waiter whose work begins later queues anew if its node is deleted together with the holder's`()
        async throws
    {
        try await Self.deleteTogether(beginsLater: true) { store, first, second in
            // A token is the ID of the transaction that created the node. The first node, the second one and their
            // deletion take three IDs, so a higher token belongs to a new node.
            #expect(second.token.rawValue > first.token.rawValue + 2)
            let status = try await store.status(of: first.claim.name)
            #expect(status.holders.first?.token == second.token)
        }
    }

    @Test func `A waiter that begins at once requeues or loses the lock if its node is deleted with the holder's`()
        async throws
    {
        try await Self.deleteTogether(beginsLater: false) { store, first, second in
            let hasQueuedAnew = second.token.rawValue > first.token.rawValue + 2
            if hasQueuedAnew {
                let status = try await store.status(of: first.claim.name)
                #expect(status.holders.map(\.token) == [second.token])
            } else {
                let loss = Latch<LossReason>()
                second.lossSignal?.listen { loss.open($0) }
                try await waitUntil("the loss") { loss.current == .removed }
            }
        }
    }
}
