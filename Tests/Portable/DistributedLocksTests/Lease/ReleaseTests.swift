import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// How leases are given back.
@Suite struct ReleaseTests {
    let scene = ServiceScene()
    var store: ScriptedStore { scene.store }
    var clock: ManualClock { scene.clock }

    @Test func `A second release returns the result of the first`() async throws {
        let lease = try await scene.lock().acquire()
        async let first = lease.release()
        async let second = lease.release()
        #expect(await [first, second] == [.released, .released])
        #expect(await lease.release() == .released)
        #expect(store.released.count == 1)
        #expect(lease.state == .released)
    }

    @Test func `A release that finds no claim reports a loss`() async throws {
        store.onRelease { _ in .notFound }
        let lease = try await scene.lock().acquire()
        #expect(await lease.release() == .alreadyLost(.removed))
    }

    @Test func `A failed release is repeated, and a repetition that finds no claim is no loss`() async throws {
        let error = store.unreachable
        store.onRelease { [store] _ in
            if store.released.count < 3 { throw error }
            return .notFound
        }
        let lock = try scene.lock()
        let work = Task { try await lock.withLock { _ in "done" } }
        await clock.settle { store.released.count == 1 }
        await scene.advance(to: 1)
        #expect(try await work.value == "done")
        #expect(store.released.count == 3)
        #expect(Set(store.released.all).count == 1)
    }

    @Test func `A release is awaited until its timeout, and goes on in the background`() async throws {
        let gate = store.stallReleases()
        let lease = try await scene.lock().acquire()
        let release = Task { await lease.release() }
        await scene.expectTimer(at: 5) { store.released.count == 1 }
        clock.jump(to: .at(4.9))
        let drained = Recorder<Bool>()
        let drain = Task {
            await scene.service.drain()
            drained.add(true)
        }
        clock.jump(to: .at(5))
        #expect(await release.value == .pending)
        #expect(lease.state == .released)
        #expect(drained.count == 0)
        gate.open()
        await drain.value
        #expect(await lease.release() == .released, "it has been confirmed meanwhile")
        #expect(store.released.count == 1)
    }

    @Test(arguments: [Lease.ReleaseResult.released, .pending])
    func `A second call of release waits beside the first, until its own timeout`(_ result: Lease.ReleaseResult)
        async throws
    {
        let gate = store.stallReleases()
        let lease = try await scene.lock().acquire()
        let first = Task { await lease.release() }
        await scene.expectTimer(at: 5) { store.released.count == 1 }
        clock.jump(to: .at(2))
        let second = Task { await lease.release() }
        #expect(await clock.settle { !lease.record.released.isDeserted })
        clock.jump(to: .at(5))
        #expect(await first.value == .pending)
        #expect(await clock.settle { clock.nextDeadline == .at(7) })
        if result == .released { gate.open() } else { clock.jump(to: .at(7)) }
        #expect(await second.value == result)
        gate.open()
        #expect(store.released.count == 1)
    }

    @Test func `A release is repeated until the claim must have expired, and no longer`() async throws {
        let error = store.unreachable
        store.onRelease { _ in throw error }
        let lease = try await scene.lock().acquire()
        let release = Task { await lease.release() }
        await clock.settle { store.released.count == 1 }
        await scene.advance(to: 5)
        #expect(await release.value == .pending)
        let early = store.released.count
        #expect(early > 2)
        await scene.advance(to: 70)
        await scene.service.drain()
        let late = store.released.count
        #expect(late > early)
        #expect(late < 30, "with growing pauses")
        await scene.advance(to: 100)
        #expect(store.released.count == late)
    }

    @Test func `A release goes on when its caller is cancelled`() async throws {
        let gate = Gate()
        let seen = Recorder<Bool>()
        store.onRelease { _ in
            await gate.pass()
            seen.add(Task.isCancelled)
            return .removed
        }
        let lease = try await scene.lock().acquire()
        let release = Task { await lease.release() }
        await clock.settle { store.released.count == 1 }
        release.cancel()
        gate.open()
        #expect(await release.value == .released)
        #expect(seen.all == [false])
    }

    @Test func `A dropped lease is released, with a warning`() async throws {
        do { _ = try await scene.lock().acquire() }
        #expect(await clock.settle { store.released.count == 1 })
        #expect(scene.warnings.contains { $0.contains("dropped") })
        await scene.service.drain()
    }

    @Test func `A released or lost lease is dropped without a warning`() async throws {
        do { await (try await scene.lock().acquire()).release() }
        store.answerRenewals(.refused(.removed))
        do {
            let lease = try await scene.lock("b").acquire()
            await scene.advance(to: 10)
            #expect(await clock.settle { lease.state == .lost(.removed) })
        }
        await scene.service.drain()
        #expect(store.released.count == 1)
        #expect(!scene.warnings.contains { $0.contains("dropped") })
    }

    @Test func `A stalled renewal does not delay draining`() async throws {
        let gate = store.stallRenewals(.refused(.removed))
        let lease = try await scene.lock().acquire()
        await scene.advance(to: 10)
        #expect(await clock.settle { store.renewed.count == 1 })
        await scene.service.drain()
        #expect(lease.state == .held)
        gate.open()
    }

    @Test func `A lease stays renewed after its service is dropped`() async throws {
        let clock = ManualClock()
        let store = ScriptedStore(clock: clock.leaseClock)
        let lease = try await LockService(store, configuration: .testing()).lock("a").acquire()
        await clock.settle { clock.sleeperCount == 1 }
        clock.jump(to: .at(10))
        #expect(await clock.settle { store.renewed.count == 1 })
        #expect(await lease.release() == .released)
    }
}
