import DistributedLocksTesting
import TestSupport
import Testing

@testable import DistributedLocks
@testable import KubernetesLocks
@testable import ServerSupport

extension ClusterTests {
    /// Without a watch, each call reads.
    private func makeFollower(_ service: LockService) -> StatusFollower {
        StatusFollower(service, polls: .fixed(.zero))
    }

    @Test(arguments: ["a", nil])
    func `A repeated status is cached until a change or an expiry`(_ text: String?) async throws {
        // On this clock the cache does not expire, which would cause a read too.
        let clock = ManualClock()
        try await withLastingWatches(in: TestNamespace(), clock: clock.leaseClock) { locks, other, proxy in
            let (follower, name) = (makeFollower(locks), try text.map { try LockName($0) })
            func expect(holders: Int, waiters: Int) async throws {
                try await waitUntil("\(holders) holders and \(waiters) waiters, cached") {
                    let (before, statuses) = (
                        proxy.requests.count, try await follower.statuses(of: .participants(name))
                    )
                    return proxy.requests.count == before
                        && (statuses.flatMap(\.holders).count, statuses.flatMap(\.waiters).count) == (holders, waiters)
                }
            }
            try await expect(holders: 0, waiters: 0)
            let lease = try await other.lock("a", options: long).acquire()
            try await expect(holders: 1, waiters: 0)
            let waiter = Task { try await other.pool("a", of: [0], options: long).withResource { _, _ in } }
            try await expect(holders: 1, waiters: 1)
            await lease.release()
            try await waiter.value
            try await expect(holders: 0, waiters: 0)
            let claim = LockClaim(name: lease.name, mode: .exclusive, owner: OwnerID(from: .system))
            _ = try await other.store.acquire(
                LockRequest(claim: claim, holder: Holder(), ttl: .seconds(900), waitLimit: .unlimited)
            )
            try await expect(holders: 1, waiters: 0)
            _ = try await other.store.release(claim, after: .seconds(2))
            let step = Duration.seconds(10)
            try await waitUntil("the shortened lease") {
                let holders = try await follower.statuses(of: .participants(name)).flatMap(\.holders)
                return holders.compactMap(\.remaining).allSatisfy { $0 < step }
            }
            clock.jump(by: step)
            try await waitUntil("the expiry") { try await locks.list().isEmpty }
            try await expect(holders: 0, waiters: 0)
            #expect(proxy.requests.allSatisfy { $0.hasPrefix("GET") })
        }
    }

    @Test func `Closing ends the watches of a cached status`() async throws {
        // On this clock the cache does not expire.
        let clock = ManualClock()
        try await withLastingWatches(in: TestNamespace(), clock: clock.leaseClock) { locks, _, proxy in
            let (follower, name) = (makeFollower(locks), try LockName("a"))
            try await waitUntil("the cache") {
                let before = proxy.requests.count
                return try await follower.status(of: .participants(name)).isIdle && proxy.requests.count == before
            }
            await locks.close()
            try await waitUntil("an error") {
                (try? await follower.status(of: .participants(name))) == nil
            }
            await expectError("closed") { try await follower.status(of: .participants(name)) }
            try await waitUntil("the end of all connections") { proxy.connectionCount == 0 }
        }
    }

    @Test func `A silent watch delays a status, but not until its timeout`() async throws {
        let clock = ManualClock()
        try await TestNamespace().withProxy(clock: clock.leaseClock) { locks, other, proxy in
            let (follower, lease) = (makeFollower(locks), try await other.lock("a", options: long).acquire())
            let otherName = ProxyRule<ProxiedHTTP>.Action.change(
                request: { .init(bytes: $0.bytes.replacing("name%3Da".utf8, with: "name%3Db".utf8)) },
                reply: { $0 }
            )
            proxy.when(times: 2, otherName) { $0.contains("watch=1") }
            try await waitUntil("the cache") {
                let before = proxy.requests.count
                return try await !follower.status(of: .participants(lease.name)).isIdle
                    && proxy.requests.count == before
            }
            await lease.release()
            clock.jump(by: .seconds(15))
            #expect(try await follower.status(of: .participants(lease.name)).isIdle)
        }
    }

    @Test func `Without the verb watch, a repeated status is always read`() async throws {
        try await TestNamespace().withProxy { locks, other, proxy in
            let denial = proxy.when(.answer("403 Forbidden")) { $0.contains("watch=1") }
            let follower = makeFollower(locks)
            for _ in 0..<3 {
                let lease = try await other.lock("a").acquire()
                #expect(try await follower.status(of: .participants(lease.name)).holders.count == 1)
                await lease.release()
                #expect(try await follower.status(of: .participants(lease.name)).isIdle)
                try await denial.happened()
            }
        }
    }

    @Test func `The event of a removed label has the old claim, and does not undo its release`() async throws {
        try await TestNamespace().with { locks, other in
            let store = try #require(locks.store as? KubernetesStore)
            let (lease, last) = (try await locks.lock("a", options: long).acquire(), Shared<WatchEvent?>(nil))
            let selector = ["labelSelector": LeaseObject.wakeLabel(of: store.cache.client)]
            let watch = Task { try await store.api.watch(selector) { event in last.withLock { $0 = event } } }
            defer { watch.cancel() }
            try await waitUntil("the watch") { last.withLock { $0 != nil } }
            _ = try await other.forceRelease("a")
            try await waitUntil("the event") { last.withLock { if case .gone = $0 { true } else { false } } }
            guard case .gone(let object) = last.withLock({ $0 }) else { throw TestFailure("another event") }
            #expect(object.annotation.record[lease.owner]?.state == .held)
            store.monitor.received(.gone(object))
            let renewal = await store.renew([RenewalRequest(claim: lease.record.claim, ttl: .seconds(900))])
            guard case .refused(.revoked) = renewal.first else { throw TestFailure("\(renewal)") }
            try await other.lock("a").expectFree()
        }
    }
}
