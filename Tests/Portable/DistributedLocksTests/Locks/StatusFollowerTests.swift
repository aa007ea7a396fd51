import DistributedLocksTesting
import Synchronization
import Testing

@testable import DistributedLocks

/// A memory store that counts status reads, and treats requests for a change signal as the test chooses.
private final class SignallingStore: LockStore {
    /// Signals work (`raised`), are no capability of the store (`lacking`), are turned down (`declined`), fail with an
    /// error (`denied`), or are accepted and never raised (`lost`).
    enum Signals: CaseIterable {
        case raised, lacking, declined, denied, lost
    }

    let label = "signalling:"
    private let memory: MemoryStore
    private let signals: Signals
    private let counts = Mutex((reads: 0, signals: 0))

    init(_ memory: MemoryStore, _ signals: Signals) {
        self.memory = memory
        self.signals = signals
    }

    var clock: LeaseClock { memory.clock }
    /// The number of status reads of the name `a`.
    var reads: Int { counts.withLock { $0.reads } }
    var signalRequests: Int { counts.withLock { $0.signals } }

    var capabilities: StoreCapabilities {
        var capabilities = memory.capabilities
        capabilities.signalsChanges = signals != .lacking
        return capabilities
    }

    func status(of name: LockName) async throws -> LockStatus {
        if name.text == "a" { counts.withLock { $0.reads += 1 } }
        return try await memory.status(of: name)
    }

    func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus {
        counts.withLock { $0.signals += 1 }
        switch signals {
        case .raised: _ = try await memory.status(of: name, raising: signal)
        case .declined: signal.decline()
        case .denied: throw LockError.denied(store: label, reason: "no signals")
        case .lacking, .lost: break
        }
        return try await status(of: name)
    }

    func acquire(_ request: LockRequest) async throws -> Acquisition { try await memory.acquire(request) }
    func renew(_ requests: [RenewalRequest]) async -> [Renewal] { await memory.renew(requests) }
    func release(_ claim: LockClaim) async throws -> ClaimRemoval { try await memory.release(claim) }
    func close() async { await memory.close() }
}

/// A ``StatusFollower`` waits for changes of a lock's status, as `dlock wait` does. It uses the store's one-shot change
/// signal if there is one, and otherwise polls. It must see every release, without reading more often than polling
/// would.
@Suite struct StatusFollowerTests {
    private let clock = ManualClock()
    private let interval = PollInterval(.milliseconds(20) ... .seconds(1))

    private func makeService(_ signals: SignallingStore.Signals = .raised) -> (SignallingStore, LockService) {
        let store = SignallingStore(MemoryStore(clock: clock.leaseClock), signals)
        return (store, LockService(store, configuration: .testing()))
    }

    /// Follows `a` until it is free. `end` gets the time at which that was seen.
    private func waitUntilFree(_ locks: LockService) -> (task: Task<Void, any Error>, end: Latch<Duration>) {
        let follower = StatusFollower(locks, polls: interval, throttle: interval)
        let end = Latch<Duration>()
        let task = Task {
            while try await !follower.status(of: .holders(LockName("a"))).isIdle { try await follower.waitForChange() }
            end.open(locks.clock.now.offset)
        }
        return (task, end)
    }

    /// Advances the clock in small steps, so that each poll runs when it is due.
    private func pass(_ time: Duration) async {
        for _ in 0..<Int(time / .milliseconds(10)) { await clock.advance(by: .milliseconds(10)) }
    }

    @Test func `With signals a follower does not poll, and sees a release at once`() async throws {
        let (store, locks) = makeService()
        let lease = try await locks.lock("a").acquire()
        let (_, end) = waitUntilFree(locks)
        await pass(.seconds(10))
        // The first read finds the lock held, and the second one asks for the signal.
        #expect(store.reads == 2 && end.current == nil)
        await lease.release()
        await clock.settle { end.current != nil }
        #expect(end.current == .seconds(10))
    }

    @Test func `A follower reads a free lock without asking for a signal`() async throws {
        let (store, locks) = makeService()
        try await waitUntilFree(locks).task.value
        #expect(store.signalRequests == 0)
    }

    @Test(arguments: [SignallingStore.Signals.lacking, .declined, .denied])
    private func `Without signals a follower polls at growing intervals`(_ signals: SignallingStore.Signals)
        async throws
    {
        let (store, locks) = makeService(signals)
        let lease = try await locks.lock("a").acquire()
        let (_, end) = waitUntilFree(locks)
        await pass(.seconds(10))
        #expect((15...22).contains(store.reads))
        #expect(signals == .declined || store.signalRequests <= 1)
        await lease.release()
        await pass(.milliseconds(1_050))
        #expect(end.current != nil)
    }

    @Test func `A lost signal delays a follower for at most 30 s`() async throws {
        let (_, locks) = makeService(.lost)
        let lease = try await locks.lock("a").acquire()
        let (_, end) = waitUntilFree(locks)
        await pass(.seconds(1))
        await lease.release()
        await clock.advance(by: .seconds(28))
        #expect(end.current == nil)
        await pass(.milliseconds(1_100))
        #expect(end.current != nil)
    }

    @Test(arguments: [10, 50, 500])
    func `A lock that changes all the time is read no more often than by polling, until it is quiet`(milliseconds: Int)
        async throws
    {
        let (store, locks) = makeService()
        let readers = try locks.readWriteLock("a").read
        let lease = try await readers.acquire()
        let (_, end) = waitUntilFree(locks)
        for _ in 0..<10_000 / milliseconds {
            await (try await readers.acquire()).release()
            await pass(.milliseconds(milliseconds))
        }
        #expect(store.reads <= 22)

        await pass(.seconds(3))
        await (try await readers.acquire()).release()
        await pass(.milliseconds(30))
        await lease.release()
        #expect(await clock.settle { end.current != nil })
    }

    @Test func `A pool is not free while a request waits, and its end is signalled`() async throws {
        let (_, locks) = makeService()
        // The lock of the only resource: the pool has a waiter, and no holder.
        let obstacle = try await locks.lock("a:pool:0").acquire()
        let waiter = Task { try await locks.pool("a", of: [0]).withResource { _, _ in } }
        try await clock.settle { try await locks.status(of: "a").waiters.count == 1 }
        let (_, end) = waitUntilFree(locks)
        await pass(.seconds(3))
        #expect(end.current == nil)
        waiter.cancel()
        #expect(await clock.settle { end.current != nil })
        await obstacle.release()
    }

    @Test func `A wait for a change ends at its limit, and the status stays cached until it is forgotten`() async throws
    {
        let (store, locks) = makeService()
        let follower = StatusFollower(locks, polls: interval, throttle: .fixed(.seconds(60)))
        let subject = StatusSubject.claims(try LockName("a"))
        _ = try await follower.status(of: subject)
        let wait = Task { try await follower.waitForChange(until: LeaseClock.Instant(offset: .seconds(5))) }
        await clock.settle { clock.nextDeadline?.offset == .seconds(5) }
        await clock.advance(by: .seconds(5))
        try await wait.value
        _ = try await follower.status(of: subject)
        #expect(store.reads == 1)
        follower.forget()
        _ = try await follower.status(of: subject)
        #expect(store.reads == 2)
    }

    @Test(arguments: [true, false])
    func `Closing and cancellation end a wait`(closes: Bool) async throws {
        let (store, locks) = makeService()
        let rival = try await store.acquire(
            LockRequest(
                claim: LockClaim(name: LockName("a"), mode: .exclusive, owner: OwnerID(from: .system)),
                holder: Holder(),
                ttl: .seconds(600),
                waitLimit: .none
            )
        )
        let (task, _) = waitUntilFree(locks)
        await pass(.seconds(1))
        if closes {
            await locks.close()
            await #expect(throws: LockError.closed(store: store.label)) { try await task.value }
        } else {
            task.cancel()
            await #expect(throws: CancellationError.self) { try await task.value }
        }
        withExtendedLifetime(rival) {}
    }
}
