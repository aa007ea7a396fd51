import DistributedLocksTesting
import Synchronization
import TestSupport
import Testing

@testable import DistributedLocks

/// The particular behaviour of the memory store; the conformance suite checks the promises of every store.
@Suite struct MemoryStoreTests {
    let clock = ManualClock()
    let store: MemoryStore

    init() {
        store = MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.seconds(1) ... .seconds(60)))
    }

    private func request(
        _ number: UInt64,
        _ name: String = "a",
        ttl: Duration = .seconds(30),
        waitLimit: WaitLimit = .unlimited
    ) throws -> LockRequest {
        let owner = OwnerID(high: 0, low: number)
        return LockRequest(
            claim: LockClaim(name: try LockName(name), mode: .exclusive, owner: owner),
            holder: Holder(host: "h\(number)"),
            ttl: ttl,
            waitLimit: waitLimit
        )
    }

    private func waiters() async throws -> Int { try await store.status(of: LockName("a")).waiters.count }

    /// Everything that the store remembers.
    private var memory: Int {
        store.state.withLock { $0.records.count + $0.soleHolders.count + $0.claims.all.count }
    }

    @Test func `An expired holder's lock goes to the next waiter at that moment, by a timer`() async throws {
        _ = try await store.acquire(request(1))
        let second = try request(2)
        let work = Task { [store] in try await store.acquire(second) }
        #expect(await clock.settle { clock.nextDeadline == .at(30) })
        clock.jump(to: .at(29.999))
        #expect(try await waiters() == 1)
        clock.jump(to: .at(30))
        guard case .granted(let grant) = try await work.value else {
            Issue.record("not granted")
            return
        }
        #expect(grant.token == FencingToken(rawValue: 2))
        #expect(grant.validity == .until(.at(59.698)))
    }

    @Test func `A lease ends before its claim in the store, even if time passes while it is granted or renewed`()
        async throws
    {
        let passing = PassingClock(base: clock)
        let store = MemoryStore(clock: LeaseClock(passing, origin: .at(0)), lifetime: store.capabilities.lifetime)
        let first = try request(1)
        func check(_ validity: Grant.Validity) async throws {
            guard case .until(let deadline) = validity else { throw LockError.invalid("it does not expire") }
            passing.step.withLock { $0 = .zero }
            clock.jump(to: deadline)
            let other = try await store.acquire(request(2, waitLimit: .none))
            if case .granted = other { Issue.record("two hold the lock at \(deadline.offset)") }
            passing.step.withLock { $0 = .seconds(1) }
        }
        guard case .granted(let grant) = try await store.acquire(first) else { throw LockError.invalid("not granted") }
        try await check(grant.validity)
        passing.step.withLock { $0 = .milliseconds(100) }
        let renewal = RenewalRequest(claim: first.claim, ttl: .seconds(30))
        guard case .confirmed(let validity) = await store.renew([renewal])[0] else { throw LockError.invalid("lost") }
        try await check(validity)
    }

    @Test func `A renewal extends the claim, and one after the expiry is refused`() async throws {
        let first = try request(1)
        _ = try await store.acquire(first)
        clock.jump(to: .at(20))
        let renewal = RenewalRequest(claim: first.claim, ttl: .seconds(30))
        guard case .confirmed(.until(.at(49.698))) = await store.renew([renewal])[0] else {
            Issue.record("not confirmed")
            return
        }
        clock.jump(to: .at(50))
        guard case .refused = await store.renew([renewal])[0] else {
            Issue.record("not refused")
            return
        }
        #expect(try await store.status(of: first.claim.name).isIdle)
    }

    @Test func `An expired wait leaves no entry, and its answer names the holder`() async throws {
        _ = try await store.acquire(request(1))
        let second = try request(2, waitLimit: .until(.at(5)))
        let work = Task { [store] in try await store.acquire(second) }
        #expect(await clock.settle { clock.nextDeadline == .at(5) })
        clock.jump(to: .at(5))
        guard case .unavailable(let contention) = try await work.value else {
            Issue.record("granted")
            return
        }
        #expect(contention == Contention(holders: [Holder(host: "h1")], ahead: 0))
        #expect(try await waiters() == 0)
    }

    @Test func `The store is empty after names were released, expired, timed out and cancelled`() async throws {
        for number in 0..<200 as Range<UInt64> {
            let request = try request(number, "n\(number)")
            _ = try await store.acquire(request)
            switch number % 3 {
            case 0: _ = try await store.release(request.claim)
            case 1: _ = try await store.forceRelease(request.claim.name, from: .any)
            default: break
            }
        }
        clock.jump(to: .at(31))
        #expect(try await store.list().isEmpty)
        #expect(memory == 0)
        #expect(await clock.settle { clock.sleeperCount == 0 })
    }

    @Test func `Tokens grow over all names, also when a name was forgotten in between`() async throws {
        var last = FencingToken(rawValue: 0)
        for number in 0..<20 as Range<UInt64> {
            let request = try request(number, number % 2 == 0 ? "a" : "b")
            guard case .granted(let grant) = try await store.acquire(request) else { continue }
            #expect(grant.token > last)
            last = grant.token
            _ = try await store.release(request.claim)
        }
        #expect(last == FencingToken(rawValue: 20))
    }

    @Test func `A forced release reports the loss to the holder, and hands the lock on`() async throws {
        let grant = try #require(try await store.acquire(request(1)).grant)
        let heard = Recorder<LossReason>()
        grant.lossSignal?.listen { heard.add($0) }
        let second = try request(2)
        let work = Task { [store] in try await store.acquire(second) }
        await clock.settle { (try? await waiters()) == 1 }
        #expect(try await store.forceRelease(grant.claim.name, from: .any) == [Holder(host: "h1")])
        #expect(heard.all == [.revoked])
        guard case .granted = try await work.value else {
            Issue.record("not handed on")
            return
        }
    }

    @Test func `Closing ends waits, reports the loss to holders, and refuses later requests`() async throws {
        let grant = try #require(try await store.acquire(request(1)).grant)
        let heard = Recorder<LossReason>()
        grant.lossSignal?.listen { heard.add($0) }
        let second = try request(2)
        let work = Task { [store] in try await store.acquire(second) }
        await clock.settle { (try? await waiters()) == 1 }
        await store.close()
        await #expect(throws: LockError.closed(store: "memory:")) { try await work.value }
        await #expect(throws: LockError.closed(store: "memory:")) { try await store.acquire(request(3)) }
        #expect(heard.all == [.closed])
        #expect(try await store.release(grant.claim) == .notFound)
        #expect(memory == 0)
    }

    @Test func `Taking a queued claim back ends its wait, for all who wait for it`() async throws {
        let first = try request(1)
        let second = try request(2)
        _ = try await store.acquire(first)
        let waits = (0..<2).map { _ in Task { [store] in try await store.acquire(second) } }
        await clock.settle { (try? await waiters()) == 1 }
        #expect(try await store.release(second.claim) == .removed)
        for wait in waits { await #expect(throws: CancellationError.self) { try await wait.value } }
        _ = try await store.release(first.claim)
        #expect(memory == 0)
    }

    @Test func `Two calls for one claim get the same grant`() async throws {
        let first = try request(1)
        let second = try request(2)
        _ = try await store.acquire(first)
        let queued = Recorder<Bool>()
        let asked = LockRequest(
            claim: second.claim,
            holder: second.holder,
            ttl: second.ttl,
            waitLimit: .unlimited,
            onQueued: { _ in queued.add(true) }
        )
        let waits = (0..<2).map { _ in Task { [store] in try await store.acquire(asked) } }
        await clock.settle { queued.count == 2 }
        _ = try await store.release(first.claim)
        var tokens: Set<FencingToken> = []
        for wait in waits {
            let grant = try #require(try await wait.value.grant)
            tokens.insert(grant.token)
        }
        #expect(tokens.count == 1)
    }

    @Test func `A forced release in the step of a grant reports the loss to the new holder`() async throws {
        _ = try await store.acquire(request(1))
        // It does not expire when the first one does, if it is granted before that.
        let second = try request(2, ttl: .seconds(60))
        let work = Task { [store] in try await store.acquire(second) }
        await clock.settle { (try? await waiters()) == 1 }
        let name = second.claim.name
        // Both at the same time; whichever visits first.
        async let holders = store.forceRelease(name, from: .any)
        clock.jump(to: .at(30))
        _ = try await holders
        _ = try await store.forceRelease(name, from: .any)
        guard case .granted(let grant) = try await work.value else {
            Issue.record("not granted")
            return
        }
        let heard = Recorder<LossReason>()
        grant.lossSignal?.listen { heard.add($0) }
        #expect(heard.all == [.revoked])
    }

    @Test func `A claim is kept for the requested time, and then goes to the next waiter`() async throws {
        let store = MemoryStore(clock: clock.leaseClock)
        let (first, second) = (try request(1), try request(2))
        let grant = try #require(try await store.acquire(first).grant)
        let heard = Recorder<LossReason>()
        grant.lossSignal?.listen { heard.add($0) }
        #expect(try await store.release(first.claim, after: .seconds(60)) == .removed)
        #expect(try await store.status(of: first.claim.name).holders.map(\.remaining) == [.seconds(60)])
        let work = Task { try await store.acquire(second) }
        await clock.settle { (try? await store.status(of: first.claim.name).waiters.count) == 1 }
        await clock.advance(to: .at(59))
        #expect(try await store.status(of: first.claim.name).holders.map(\.owner) == [first.claim.owner])
        await clock.advance(to: .at(60))
        guard case .granted = try await work.value else {
            Issue.record("not granted")
            return
        }
        #expect(heard.all.isEmpty)
        #expect(try await store.release(first.claim, after: .seconds(60)) == .notFound)
    }

    @Test func `Claims of a process store last until they are released`() async throws {
        let store = MemoryStore(clock: clock.leaseClock)
        let grant = try #require(try await store.acquire(request(1)).grant)
        clock.jump(to: .at(1_000_000))
        #expect(grant.validity == .unlimited)
        #expect(try await store.release(grant.claim) == .removed)
        #expect(try await store.release(grant.claim) == .notFound)
    }
}

/// A clock whose time passes with every look at it, as for a thread that is stopped between two looks.
private final class PassingClock: Clock {
    let base: ManualClock
    let step = Mutex(Duration.seconds(1))

    init(base: ManualClock) { self.base = base }

    var now: ManualClock.Instant {
        base.jump(by: step.withLock { $0 })
        return base.now
    }
    var minimumResolution: Duration { base.minimumResolution }

    func sleep(until deadline: ManualClock.Instant, tolerance: Duration?) async throws {
        try await base.sleep(until: deadline, tolerance: tolerance)
    }
}
