import DistributedLocks
import Logging
import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// Notices the warning about a full session.
private struct RefusalLog: LogHandler {
    let hasRefusal = Shared(false)
    var logLevel = Logger.Level.warning
    var metadata = Logger.Metadata()

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        guard let error = event.metadata?["error"], "\(error)".contains("session-bytes") else { return }
        hasRefusal.withLock { $0 = true }
    }
}

/// At the end of a session, ZooKeeper writes the paths of all its nodes into one transaction. Servers cannot read that
/// back if it exceeds `jute.maxbuffer`, so the store limits these paths by the option `session-bytes`. A claim that
/// does not fit is refused, and harms no other. Bytes stay reserved for as long as a node may exist.
///
/// The tests use a fake server and the smallest limit, which has room for six nodes with long names. `fillSession()`
/// takes locks with other long names until one is refused. A slash in a name is escaped, and takes three bytes.
@Suite(.timeLimit(.minutes(10))) struct FullSessionTests {
    private static let limit = "&session-bytes=20000"

    private let name = LockService.longName(0)

    private func withService(
        _ options: String = "",
        _ body: (LockService, ZooKeeperStore, FakeZooKeeperServer) async throws -> Void
    ) async throws {
        try await FakeStores.with(Self.limit + options) { store, server in
            try await closing(LockService.quiet(store)) { try await body($0, store, server) }
        }
    }

    private func expectRefusal<Value>(
        sourceLocation: SourceLocation = #_sourceLocation,
        of body: () async throws -> Value
    ) async {
        await expectError(
            "storeFailed",
            saying: "too many locks",
            "session-bytes=20000",
            "jute.maxbuffer",
            sourceLocation: sourceLocation,
            from: body
        )
    }

    /// The recipe is the client library whose node names the store uses. `both` needs two nodes for each lock.
    @Test(arguments: [("curator", 6), ("kazoo", 6), ("both", 3)])
    func `A full session refuses a claim, keeps its locks, and has room after a release`(_ recipe: String, _ count: Int)
        async throws
    {
        try await withService("&recipe=\(recipe)") { service, store, _ in
            let leases = try await service.fillSession()
            try #require(leases.count == count)
            await expectRefusal { try await service.lock(name).acquire() }
            await expectRefusal { try await service.lock(name).tryAcquire() }
            #expect(await leases[0].release() == .released)
            let next = try await service.lock(name).acquire()
            for lease in leases.dropFirst() + [next] { #expect(await lease.release() == .released) }
            #expect(store.reservedBytes == 0)
        }
    }

    @Test func `Waiters count against session-bytes until they are cancelled, and are served in a full session`()
        async throws
    {
        try await withService { service, store, _ in
            let lock = try service.lock(name)
            let holder = try await lock.acquire()
            // `queue()` starts an acquire in a task, and returns once it waits.
            let served = try await lock.queue()
            let cancelled = try await lock.queue()
            let others = try await service.fillSession()
            #expect(others.count == 3)
            let full = store.reservedBytes
            cancelled.cancel()
            await cancelled.result.expectCancelled()
            try await waitUntil("the waiter's room") { store.reservedBytes < full }
            let last = try await service.lock(LockService.longName(1)).acquire()
            await holder.release()
            for lease in others + [last, try await served.value] { #expect(await lease.release() == .released) }
            #expect(store.reservedBytes == 0)
        }
    }

    /// On its way to a permit, a claim has a node in the semaphore's queue and one in its mutex.
    @Test func `A permit counts as two nodes against session-bytes`() async throws {
        try await withService { service, store, _ in
            let permit = try service.semaphore(name, permits: 10).permit
            var leases: [Lease] = []
            for _ in 0..<3 { leases.append(try await permit.acquire()) }
            await expectRefusal { try await permit.acquire() }
            for lease in leases { await lease.release() }
            #expect(store.reservedBytes == 0)
        }
    }

    @Test func `A full session allows a downgrade, and refuses an upgrade without losing the lock`() async throws {
        try await withService { service, store, _ in
            let lease = try await service.readWriteLock(name).write.acquire()
            let others = try await service.fillSession()
            try await lease.downgrade()
            await expectRefusal { try await lease.tryUpgrade() }
            await others[0].release()
            let before = store.reservedBytes
            #expect(try await lease.tryUpgrade())
            #expect(store.reservedBytes == before)
            for lease in others.dropFirst() + [lease] { #expect(await lease.release() == .released) }
        }
    }

    @Test func `A node counts against session-bytes from an unanswered creation until a confirmed deletion`()
        async throws
    {
        try await FakeStores.with(Self.limit) { store, server in
            _ = try await store.acquire(FakeStores.request("first"))
            let before = store.reservedBytes
            try await server.command { zooKeeper in
                try zooKeeper.create("/locks/a")
                // The server creates the node, and sends nothing more on this connection.
                zooKeeper.faults = [FakeFault(action: .mute, path: "/locks/a/")]
            }
            let request = try FakeStores.request("a")
            let acquire = Task { try await store.acquire(request) }
            try await waitUntil("the node") {
                // `head` is the server's current tree.
                try await server.command { $0.head.node("/locks/a")?.children.count == 1 }
            }
            acquire.cancel()
            await acquire.result.expectCancelled()
            #expect(store.reservedBytes > before)

            try await server.command { zooKeeper in
                // Only the next deletion fails. Cutting the connections of server 0 replaces the muted one.
                zooKeeper.faults = [FakeFault(action: .fail(.noAuth), code: .delete)]
                zooKeeper.cutAll(of: 0)
            }
            await expectError("denied") { try await store.release(request.claim) }
            #expect(store.reservedBytes > before)
            #expect(try await store.release(request.claim) == .removed)
            #expect(store.reservedBytes == before)
        }
    }

    @Test func `A forced release and a session expiry free the reserved bytes`() async throws {
        try await withService { service, store, server in
            let leases = try await service.fillSession()
            let full = store.reservedBytes
            #expect(try await service.forceRelease(leases[0].name).count == 1)
            try await waitUntil("the holder's room") { store.reservedBytes == full / 6 * 5 }

            let session = try #require(store.client.view.id)
            try await server.command { $0.expire(session) }
            try await waitUntil("the loss") { leases.allSatisfy { $0.loss != nil } }
            let next = try await service.fillSession()
            #expect(next.count == 6)
            for lease in next { await lease.release() }
        }
    }

    @Test func `A session expiry frees the bytes of a claim whose release has failed`() async throws {
        try await FakeStores.with(Self.limit) { store, server in
            let request = try FakeStores.request("a")
            _ = try await store.acquire(request)
            try await server.command { $0.faults = [FakeFault(action: .fail(.noAuth), code: .delete)] }
            await expectError("denied") { try await store.release(request.claim) }
            #expect(store.reservedBytes > 0)
            let session = try #require(store.client.view.id)
            try await server.command { $0.expire(session) }
            try await waitUntil("the room") { store.reservedBytes == 0 }
        }
    }

    @Test func `A group that exceeds session-bytes fails, and keeps nothing`() async throws {
        try await withService { service, store, _ in
            let locks = try (0..<7).map { try service.lock(LockService.longName($0)) }
            await expectRefusal { try await LockGroup(locks).acquire() }
            try await waitUntil("the room") { store.reservedBytes == 0 }
            #expect(try await service.list().isEmpty)
        }
    }

    @Test func `A pool request that exceeds session-bytes fails, and keeps nothing`() async throws {
        try await withService { service, store, _ in
            let pool = try service.pool(String(repeating: "/", count: 500), of: 0..<20)
            await expectRefusal { try await pool.withResources(count: 20) { _, _ in } }
            try await waitUntil("the room") { store.reservedBytes == 0 }
            #expect(try await pool.withResources(count: 2) { resources, _ in resources.count } == 2)
        }
    }

    @Test func `A candidate in a full session logs the refusal, and leads once there is room`() async throws {
        try await FakeStores.with(Self.limit) { store, _ in
            let log = RefusalLog()
            var configuration = LockConfiguration()
            configuration.logger = Logger(label: "test") { _ in log }
            try await closing(LockService(store, configuration: configuration)) { service in
                let leases = try await service.fillSession()
                let election = try service.election(name)
                let candidate = Task { try await election.lead { _ in "led" } }
                try await waitUntil("the warning") { log.hasRefusal.withLock { $0 } }
                for lease in leases { await lease.release() }
                #expect(try await candidate.value == "led")
            }
        }
    }

    @Test func `The smallest session-bytes has room to upgrade the lock with the longest path`() async throws {
        try await FakeZooKeeperServer.with { server in
            // The leading slash counts towards the limit.
            let chroot = String(repeating: "c", count: ZooKeeperPath.maximumChrootLength - 1)
            let url = "zookeeper://\(server.addresses)/\(chroot)?timeout=30s&recipe=both\(Self.limit)"
            try await closing(LockService(try ZooKeeperStore(url))) { service in
                let longest = String(repeating: "/", count: LockName.maximumLength)
                let lease = try await service.readWriteLock(longest).read.acquire()
                #expect(try await lease.tryUpgrade())
                await lease.release()
            }
        }
    }
}
