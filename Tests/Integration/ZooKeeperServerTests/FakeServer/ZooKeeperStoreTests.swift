import DistributedLocks
import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

@Suite struct ZooKeeperStoreTests {
    /// Asks for the lock `a`, and returns when the claim is queued.
    private func queue(on store: ZooKeeperStore) async throws -> Task<Acquisition, any Error> {
        let isQueued = Latch<Void>()
        let waiter = Task { try await store.acquire(FakeStores.request("a") { _ in isQueued.open(()) }) }
        try await waitUntil("the waiter") { isQueued.current != nil }
        return waiter
    }

    @Test func `A lock whose name looks like that of a contender is listed`() async throws {
        try await FakeStores.with { store, _ in
            for name in ["backup-lock-1", "x-1-2", "plain"] { _ = try await store.acquire(FakeStores.request(name)) }
            #expect(try await store.list().map(\.name.text) == ["backup-lock-1", "plain", "x-1-2"])
        }
    }

    @Test func `Many names are listed with few requests, also by servers that can only be asked about one`()
        async throws
    {
        try await FakeStores.with { store, server in
            try await server.command { zooKeeper in
                for path in ["/locks"] + (0..<600).map({ "/locks/\($0)" }) { try zooKeeper.create(path) }
            }
            let request = try FakeStores.request("7")
            let grant = try #require(try await store.acquire(request).grant)
            let listings = try await server.command { $0.requestCounts[.getChildren] ?? 0 }
            #expect(try await store.list().map(\.name.text) == ["7"])
            #expect(try await server.command { $0.requestCounts[.multiRead] } == 3)
            #expect(try await server.command { $0.requestCounts[.getChildren] ?? 0 } == listings + 1)

            // A server before 3.6 does not know the request, and ends the connection.
            try await server.command { $0.faults = [FakeFault(action: .fail(.unimplemented), code: .multiRead)] }
            for _ in 0..<2 { #expect(try await store.list().map(\.name.text) == ["7"]) }
            #expect(try await server.command { $0.requestCounts[.multiRead] } == 4)
            #expect(try await server.command { $0.requestCounts[.getChildren] ?? 0 } == listings + 1 + 2 * 601)
            // The lock outlives that connection.
            #expect(try await store.status(of: request.claim.name).holders.first?.token == grant.token)
            guard case .confirmed? = await store.renew([RenewalRequest(claim: request.claim, ttl: .zero)]).first else {
                Issue.record("the lock is lost")
                return
            }
        }
    }

    @Test func `A client of Curator that waits for a permit is no holder, and is not cut off with the holders`()
        async throws
    {
        try await FakeStores.with { store, server in
            let other = try ZooKeeperStore("zookeeper://\(server.addresses)/locks?timeout=30s")
            let name = try LockName("pool")
            let deadline = store.clock.now.advanced(by: waitTimeout)
            func make(_ path: String, _ mode: CreateMode, by client: ZooKeeperStore) async throws {
                let made = Operation.create(path: "/pool" + path, mode: mode)
                _ = try await client.client.send(made, until: deadline)
            }
            _ = try await store.acquire(FakeStores.request("other"))
            for path in ["", "/leases", "/locks"] { try await make(path, .persistent, by: store) }
            let lease = "/leases/_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-lease-"
            try await make(lease, .ephemeralSequential, by: store)
            #expect(try await store.status(of: name).holders.count == 1)
            // The next client has the mutex, makes its node, and waits until the first one is gone.
            try await make("/locks/_c_d3345f98-9423-4e0c-a7b5-9f819e3ec2e1-lock-", .ephemeralSequential, by: other)
            try await make(lease, .ephemeralSequential, by: other)
            let status = try await store.status(of: name)
            #expect(status.holders.count == 1 && status.waiters.count == 1)
            #expect(try await store.forceRelease(name, from: .any).count == 1)
            let left = try await server.command { $0.head.node("/locks/pool/leases")?.children.map(\.text) }
            #expect(left?.count == 1 && left?.first?.hasSuffix("1") == true)
            await other.close()
        }
    }

    @Test func `A waiter that has expired leaves no watch, so none is set again on the next connection`() async throws {
        try await FakeStores.with { store, server in
            try await server.command { zooKeeper in
                for path in ["/locks", "/locks/a", "/locks/a/x-1-0000000000"] { try zooKeeper.create(path) }
                zooKeeper.setCounter("/locks/a", 1)
            }
            // The limits below are too short for a first connection on a busy machine.
            _ = try await store.status(of: LockName("a"))
            // A waiter that expires before it has set its watch does not count.
            try await waitUntil("three expired watchers") {
                let end = store.clock.now.advanced(by: .milliseconds(20))
                let outcome = try await store.acquire(FakeStores.request("a", waitLimit: .until(end)))
                try #require(outcome.contention != nil)
                // The server has counted all earlier requests when it answers this one.
                _ = try await store.status(of: LockName("a"))
                return try await server.command { $0.requestCounts[.setWatches] } == 3
            }
            let waiter = Task { try await store.acquire(FakeStores.request("a")) }
            try await waitUntil("a watch") { try await server.command { $0.requestCounts[.setWatches] } == 4 }
            waiter.cancel()
            _ = await waiter.result
            try await server.command { $0.cutAll(of: 0) }
            let other = try LockName("b")
            try await waitForSuccess(of: "another connection") { try await store.status(of: other) }
            #expect(try await server.command { $0.requestCounts[.setWatches] } == 4)
        }
    }

    @Test func `A waiter that may not read the node before its own is denied, since no event would wake it`()
        async throws
    {
        try await FakeStores.with { store, server in
            try await server.command { zooKeeper in
                for path in ["/locks", "/locks/a"] { try zooKeeper.create(path) }
                let other = AccessRule(permissions: .all, scheme: "digest", identity: "another:user")
                try zooKeeper.create("/locks/a/x-1-0000000000", access: other)
                zooKeeper.setCounter("/locks/a", 1)
            }
            await expectError("denied") { try await store.acquire(FakeStores.request("a")) }
        }
    }

    @Test func `A waiter whose new password does not open the node before its own is denied`() async throws {
        let folder = TemporaryFolder()
        let file = try folder.file("password", "first\n")
        try await FakeZooKeeperServer.with { server in
            let url = "zookeeper://alice@\(server.addresses)/locks?password-file=\(file)&acl=creator&timeout=30s"
            let stores = try (0..<2).map { _ in try ZooKeeperStore(url) }
            _ = try await stores[0].acquire(FakeStores.request("a"))
            let waiter = try await queue(on: stores[1])
            _ = try folder.file("password", "second\n")
            try await server.command { $0.cutAll(of: 0) }
            await expectError("denied") { try await waiter.value }
            for store in stores { await store.close() }
        }
    }

    /// The next node gets the same path again if the lock's node was made anew.
    @Test(arguments: [false, true])
    func `A waiter whose node is deleted right after the one before it does not hold the lock without a node`(
        _ getsSamePath: Bool
    ) async throws {
        try await FakeStores.with { store, server in
            let holder = "/locks/a/_c_1-lock-0000000000"
            try await server.command { zooKeeper in
                for path in ["/locks", "/locks/a", holder] { try zooKeeper.create(path) }
                zooKeeper.setCounter("/locks/a", 1)
            }
            let waiter = try await queue(on: store)
            try await server.command { zooKeeper in
                let nodes = zooKeeper.head.node("/locks/a")?.children.map { "/locks/a/\($0.text)" } ?? []
                for node in [holder] + nodes.filter({ $0 != holder }) { try zooKeeper.delete(node) }
                if getsSamePath { zooKeeper.setCounter("/locks/a", 1) }
            }
            let grant = try #require(try await waiter.value.grant)
            let isLost = Shared(false)
            grant.lossSignal?.listen { _ in isLost.withLock { $0 = true } }
            let hasNode = try await server.command { $0.head.node("/locks/a")?.children.count == 1 }
            // It was granted just before the second deletion was known, or has another node.
            if !hasNode { try await waitUntil("the loss") { isLost.withLock { $0 } } }
        }
    }

    @Test func `A release fails if the transaction that makes the server catch up fails`() async throws {
        try await FakeStores.with { store, server in
            _ = try await store.acquire(FakeStores.request("a"))
            // The node of the second claim is made, and the answer is lost.
            try await server.command { $0.faults = [FakeFault(action: .mute, code: .create2)] }
            let request = try FakeStores.request("a")
            let waiter = Task { try await store.acquire(request) }
            try await waitUntil("the second node") {
                try await server.command { $0.head.node("/locks/a")?.children.count } == 2
            }
            waiter.cancel()
            _ = await waiter.result
            try await server.command { zooKeeper in
                zooKeeper.cutAll(of: 0)
                // Not the one that proves that the session lives.
                let fault = FakeFault(action: .fail(.throttled), code: .multi, path: "/locks/a", isWhole: true)
                zooKeeper.faults = [fault]
            }
            await #expect(throws: LockError.self) { try await store.release(request.claim) }
            #expect(try await store.release(request.claim) == .removed)
            #expect(try await server.command { $0.head.node("/locks/a")?.children.count } == 1)
        }
    }

    @Test func `A client without the right to make the node that locks are below gets the error denied`() async throws {
        try await FakeStores.with { store, server in
            try await server.command {
                $0.faults = [FakeFault(action: .fail(.noAuth), code: .create2, path: "/locks", skip: 2)]
            }
            await expectError("denied") { try await store.acquire(FakeStores.request("a")) }
        }
    }
}
