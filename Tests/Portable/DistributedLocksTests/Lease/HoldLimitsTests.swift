import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// `holdAtLeast` and `holdAtMost`.
@Suite struct HoldLimitsTests {
    let scene = ServiceScene()
    var store: ScriptedStore { scene.store }

    @Test func `After the body the name stays locked and renewed until holdAtLeast`() async throws {
        let lease = try await scene.lock(options: LockOptions(holdAtLeast: .seconds(25))).acquire()
        #expect(await lease.release() == .deferred)
        #expect(lease.state == .released)
        #expect(await lease.release() == .deferred)
        await scene.advance(to: 24)
        #expect(store.renewed.count == 2)
        #expect(store.released.count == 0)
        await scene.advance(to: 25)
        #expect(store.released.count == 1)
        #expect(await lease.release() == .released)
    }

    @Test func `Draining waits for holdAtLeast where the store cannot keep the name`() async throws {
        let lease = try await scene.lock(options: LockOptions(holdAtLeast: .seconds(5))).acquire()
        await lease.release()
        let drained = Recorder<Bool>()
        let drain = Task {
            await scene.service.drain()
            drained.add(true)
        }
        await scene.advance(to: 4)
        #expect(drained.count == 0)
        await scene.advance(to: 5)
        await drain.value
    }

    @Test func `Closing cuts holdAtLeast short where the store cannot keep the name`() async throws {
        let lease = try await scene.lock(options: LockOptions(holdAtLeast: .seconds(500))).acquire()
        await lease.release()
        await scene.service.close()
        #expect(store.released.count == 1)
        #expect(lease.state == .released)
    }

    @Test func `A store that keeps claims is asked once, for the rest of the time`()
        async throws
    {
        let scene = ServiceScene(releasesLater: true)
        let lease = try await scene.lock(options: LockOptions(holdAtLeast: .seconds(25))).acquire()
        await scene.advance(to: 4)
        #expect(await lease.release() == .deferred)
        #expect(await lease.release() == .deferred)
        #expect(lease.state == .released)
        #expect(scene.store.kept.all.map(\.claim.owner) == [lease.owner])
        #expect(scene.store.kept.all.map(\.delay) == [.seconds(21)])
        await scene.service.drain()
        await scene.service.close()
        await scene.advance(to: 60)
        #expect(scene.store.kept.count == 1)
        #expect(scene.store.released.count == 0)
        #expect(scene.store.renewed.count == 0)
    }

    @Test
    func `A failed deferred release is repeated with the rest of the time, and ends as a plain release`()
        async throws
    {
        let scene = ServiceScene(releasesLater: true)
        let error = scene.store.unreachable
        scene.store.onKeep { [clock = scene.clock] _, _ in
            if clock.now < .at(1) { throw error }
            return .removed
        }
        let early = try await scene.lock(options: LockOptions(holdAtLeast: .seconds(3))).acquire()
        let late = try await scene.lock("b", options: LockOptions(holdAtLeast: .milliseconds(500))).acquire()
        async let first = early.release()
        async let second = late.release()
        await scene.clock.settle { scene.store.kept.count == 2 }
        await scene.advance(to: 4)
        #expect(await first == .deferred)
        #expect(await second == .released)
        let delays = scene.store.kept.all.filter { $0.claim.owner == early.owner }.map(\.delay)
        #expect(delays.first == .seconds(3))
        #expect(zip(delays, delays.dropFirst()).allSatisfy(>))
        #expect(try #require(delays.last) <= .seconds(2))
        #expect(scene.store.released.all.map(\.owner) == [late.owner])
    }

    @Test func `A deferred release of a lost claim says so, and one without an answer is pending`() async throws {
        let scene = ServiceScene(releasesLater: true)
        let lock = try scene.lock(options: LockOptions(holdAtLeast: .seconds(500)))
        scene.store.onKeep { _, _ in .notFound }
        #expect(await (try await lock.acquire()).release() == .alreadyLost(.removed))
        let gate = Gate()
        scene.store.onKeep { _, _ in
            await gate.pass()
            return .removed
        }
        let lease = try await lock.acquire()
        let release = Task { await lease.release() }
        await scene.expectTimer(at: 5) { scene.store.kept.count == 2 }
        await scene.advance(to: 5)
        #expect(await release.value == .pending)
        gate.open()
        await scene.service.drain()
        #expect(await lease.release() == .deferred, "it has been confirmed meanwhile")
    }

    @Test func `Closing leaves the name to the store for the rest of holdAtLeast, where the store can keep it`()
        async throws
    {
        let scene = ServiceScene(releasesLater: true)
        let lease = try await scene.lock(options: LockOptions(holdAtLeast: .seconds(500))).acquire()
        let short = try await scene.lock("b", options: LockOptions(holdAtLeast: .seconds(5))).acquire()
        await scene.advance(to: 6)
        await scene.service.close()
        #expect(lease.state == .lost(.closed))
        #expect(scene.store.kept.all.map(\.claim.owner) == [lease.owner])
        #expect(scene.store.kept.all.map(\.delay) == [.seconds(494)])
        #expect(scene.store.released.all.map(\.owner) == [short.owner])
        #expect(scene.store.closed.count == 1)
    }

    @Test
    func
        `A claim that no user got is never kept: a cancelled acquire, and a grant that arrives while the service closes`()
        async throws
    {
        let scene = ServiceScene(releasesLater: true)
        let gate = scene.store.stallAcquires()
        let options = LockOptions(holdAtLeast: .seconds(500))
        let cancelled = Task { [lock = try scene.lock(options: options)] in try await lock.acquire() }
        let closed = Task { [lock = try scene.lock("b", options: options)] in try await lock.acquire() }
        await scene.clock.settle { scene.store.acquired.count == 2 }
        cancelled.cancel()
        await scene.service.close()
        gate.open()
        await #expect(throws: CancellationError.self) { try await cancelled.value }
        await #expect(throws: LockError.closed(store: "scripted:")) { try await closed.value }
        #expect(await scene.clock.settle { scene.store.released.count == 2 })
        #expect(scene.store.kept.count == 0)
    }

    @Test func `A name is kept after the service and the lease are dropped`() async throws {
        let clock = ManualClock()
        let store = ScriptedStore(clock: clock.leaseClock)
        let keeper: Weak<LeaseKeeper>
        do {
            let service = LockService(store, configuration: .testing())
            keeper = Weak(service.keeper)
            try await service.lock("a", options: LockOptions(holdAtLeast: .seconds(15))).withLock { _ in }
        }
        #expect(keeper.object != nil)
        await clock.settle { clock.sleeperCount == 1 }
        clock.jump(to: .at(10))
        #expect(await clock.settle { store.renewed.count == 1 })
        #expect(store.released.count == 0)
        await clock.settle { clock.nextDeadline == .at(15) }
        clock.jump(to: .at(15))
        #expect(await clock.settle { store.released.count == 1 })
        #expect(await clock.settle { keeper.object == nil }, "and no longer")
    }

    @Test func `A lease is released at once after holdAtLeast`() async throws {
        let lease = try await scene.lock(options: LockOptions(holdAtLeast: .seconds(5))).acquire()
        await scene.advance(to: 5)
        #expect(await lease.release() == .released)
    }

    @Test func `holdAtMost ends a lease that is renewed, and gives it back`() async throws {
        let lock = try scene.lock(options: LockOptions(holdAtMost: .seconds(45)))
        let lease = try await lock.acquire()
        await scene.advance(to: 44.9)
        #expect(lease.state == .held)
        await scene.advance(to: 45)
        #expect(lease.state == .lost(.heldTooLong))
        #expect(store.released.count == 1)
        #expect(await lease.release() == .alreadyLost(.heldTooLong))
    }

    @Test func `holdAtMost cancels the body, also where leases do not expire`() async throws {
        let scene = ServiceScene(lifetime: .process)
        let lock = try scene.lock(options: LockOptions(holdAtMost: .seconds(5)))
        let work = Task { [clock = scene.clock.leaseClock] in
            try await lock.withLock { _ in try await clock.sleep(for: .seconds(1_000)) }
        }
        await scene.clock.settle { scene.clock.sleeperCount == 2 }
        scene.clock.jump(to: .at(5))
        await #expect(throws: LockError.lost(lock.name, .heldTooLong)) { try await work.value }
        // The body ends as soon as it is cancelled; the lock is given back beside that.
        #expect(await scene.clock.settle { scene.store.released.count == 1 })
    }

    @Test(arguments: [
        LockOptions(holdAtMost: .zero),
        LockOptions(holdAtMost: .seconds(-1)),
        LockOptions(holdAtLeast: .seconds(2), holdAtMost: .seconds(1)),
        LockOptions(ttl: .milliseconds(9)),
        LockOptions(ttl: .seconds(3_601)),
        LockOptions(ttl: .seconds(Int64.max)),
    ])
    func `Options that cannot work are refused before a request is sent`(options: LockOptions) async throws {
        let error = await #expect(throws: LockError.self) { try await scene.lock(options: options).acquire() }
        guard case .invalid = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        #expect(store.acquired.count == 0)
    }
}
