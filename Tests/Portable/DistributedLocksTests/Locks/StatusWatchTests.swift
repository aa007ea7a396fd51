import DistributedLocksTesting
import Synchronization
import Testing

@testable import DistributedLocks

/// A memory store whose watches (subscriptions to changes) fire only when the test says so. It counts its listings.
private final class WatchedStore: StoreFacets {
    let watchesChanges = true

    private struct State {
        var watches: [Int: @Sendable () -> Void] = [:]
        var started = 0
        var reads = 0
        var gate: Gate?
    }

    let label = "watched:"
    let memory: MemoryStore
    private let state = Mutex(State())

    init(_ memory: MemoryStore) { self.memory = memory }

    var clock: LeaseClock { memory.clock }
    var capabilities: StoreCapabilities { memory.capabilities }
    var reads: Int { state.withLock { $0.reads } }
    var openWatches: Int { state.withLock { $0.watches.count } }
    var startedWatches: Int { state.withLock { $0.started } }

    /// Calls `onChange` at the start and for each `reportChange()`. The watch ends by itself after 20 s.
    func watch(_ name: LockName?, onChange: @escaping @Sendable () -> Void) async throws {
        let number = state.withLock { state in
            state.started += 1
            state.watches[state.started] = onChange
            return state.started
        }
        defer { state.withLock { $0.watches[number] = nil } }
        onChange()
        try await clock.sleep(for: .seconds(20))
    }

    func reportChange() {
        for onChange in state.withLock({ $0.watches.values }) { onChange() }
    }

    /// The next list is read at once, and returned when the gate is open.
    func stallReply() -> Gate {
        let gate = Gate()
        state.withLock { $0.gate = gate }
        return gate
    }

    func list() async throws -> [LockStatus] {
        let statuses = try await memory.list()
        let gate = state.withLock { state in
            state.reads += 1
            return state.gate.take()
        }
        await gate?.pass()
        return statuses
    }

    func acquire(_ request: LockRequest) async throws -> Acquisition { try await memory.acquire(request) }
    func renew(_ requests: [RenewalRequest]) async -> [Renewal] { await memory.renew(requests) }
    func release(_ claim: LockClaim) async throws -> ClaimRemoval { try await memory.release(claim) }
    func status(of name: LockName) async throws -> LockStatus { try await memory.status(of: name) }
    func close() async { await memory.close() }
}

/// On a store with watches, a ``StatusFollower`` caches statuses until a watch reports a change. It must read again
/// after a change, when a cached lease may have expired, and after 15 s at the latest. The poll interval is zero here,
/// so without a watch each call reads.
@Suite struct StatusWatchTests {
    private let clock = ManualClock()
    private let store: WatchedStore
    private let locks: LockService

    init() {
        store = WatchedStore(MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.seconds(1) ... .seconds(3_600))))
        locks = LockService(store, configuration: .testing())
    }

    /// A cache whose watch has begun, and which has read since.
    private func warmCache() async throws -> StatusFollower {
        let cache = StatusFollower(locks, polls: .fixed(.zero))
        for _ in 0..<2 { _ = try await cache.statuses(of: .participants(nil)) }
        let isCached = try await clock.settle {
            let before = store.reads
            _ = try await cache.statuses(of: .participants(nil))
            return store.reads == before
        }
        try #require(isCached)
        return cache
    }

    /// A holder that never renews.
    private func hold(for ttl: Duration) async throws {
        let claim = LockClaim(name: try LockName("a"), mode: .exclusive, owner: OwnerID(from: .system))
        _ = try await store.acquire(LockRequest(claim: claim, holder: Holder(), ttl: ttl, waitLimit: .none))
    }

    @Test(arguments: [true, false])
    func `A change shows at once if it is reported, and otherwise after 15 s`(isReported: Bool) async throws {
        let cache = try await warmCache()
        try await hold(for: .seconds(900))
        clock.jump(by: .milliseconds(14_999))
        #expect(try await cache.statuses(of: .participants(nil)).isEmpty)
        if isReported { store.reportChange() } else { clock.jump(by: .milliseconds(1)) }
        #expect(try await cache.statuses(of: .participants(nil)).count == 1)
    }

    @Test func `A change during a read is not missed`() async throws {
        let (cache, gate) = (try await warmCache(), store.stallReply())
        let before = store.reads
        store.reportChange()
        let read = Task { try await cache.statuses(of: .participants(nil)) }
        await clock.settle { store.reads > before }
        try await hold(for: .seconds(900))
        store.reportChange()
        gate.open()
        #expect(try await read.value.isEmpty)
        #expect(try await cache.statuses(of: .participants(nil)).count == 1)
    }

    @Test func `A cached lease counts down, and is read again when it may have expired`() async throws {
        try await hold(for: .seconds(10))
        let cache = try await warmCache()
        let before = store.reads
        clock.jump(by: .seconds(9))
        #expect(try await cache.statuses(of: .participants(nil)).first?.holders.map(\.remaining) == [.seconds(1)])
        #expect(store.reads == before)
        clock.jump(by: .seconds(1))
        _ = try await cache.statuses(of: .participants(nil))
        #expect(store.reads == before + 1)
    }

    @Test func `After a watch has ended, each call reads until a new watch starts, 30 s after the former one`()
        async throws
    {
        let cache = try await warmCache()
        await clock.settle { clock.nextDeadline?.offset == .seconds(20) }
        clock.jump(by: .seconds(19))
        _ = try await cache.statuses(of: .participants(nil))
        try await hold(for: .seconds(900))
        clock.jump(by: .seconds(10))
        #expect(try await clock.settle { try await cache.statuses(of: .participants(nil)).count == 1 })
        let before = store.reads
        for _ in 0..<3 { _ = try await cache.statuses(of: .participants(nil)) }
        await clock.advance(by: .seconds(1))
        #expect(store.reads == before + 3 && store.startedWatches == 1)
        _ = try await cache.statuses(of: .participants(nil))
        #expect(await clock.settle { store.startedWatches == 2 })
    }

    @Test func `Rare calls of a follower start no watch`() async throws {
        let cache = StatusFollower(locks, polls: .fixed(.zero))
        for _ in 0..<3 {
            _ = try await cache.statuses(of: .participants(nil))
            await clock.advance(by: .seconds(30))
        }
        #expect(store.reads == 3 && store.startedWatches == 0)
    }

    @Test func `A watch ends when its follower is freed`() async throws {
        var cache: StatusFollower? = try await warmCache()
        withExtendedLifetime(cache) { #expect(store.openWatches == 1) }
        cache = nil
        #expect(await clock.settle { store.openWatches == 0 })
    }
}
