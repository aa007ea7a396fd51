import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// A lease has no timer in its first moments, and its deadlines are exact all the same.
@Suite struct YoungLeaseTests {
    @Test func `Leases that end at once share one timer`() async throws {
        let scene = ServiceScene()
        for _ in 0..<50 { try await scene.lock().withLock { _ in } }
        #expect(scene.service.keeper.timers.entryCount == 1)
        await scene.advance(to: 1)
        #expect(scene.service.keeper.timers.entryCount == 0)
    }

    @Test(arguments: [20, 100, 150, 200, 250])
    func `A loss is announced on time, before and after the sweep`(_ milliseconds: Int) async throws {
        let scene = ServiceScene()
        let lease = try await scene.lock(options: LockOptions(holdAtMost: .milliseconds(milliseconds))).acquire()
        let times = Recorder<LeaseClock.Instant>()
        lease.onLoss { [clock = scene.clock] _ in times.add(clock.now) }
        await scene.advance(to: 1)
        #expect(times.all == [LeaseClock.Instant(offset: .milliseconds(milliseconds))])
        await lease.release()
    }

    @Test(arguments: [20, 150, 250])
    func `The wait for a release ends on time, before and after the sweep`(_ milliseconds: Int) async throws {
        let scene = ServiceScene { $0.releaseTimeout = .milliseconds(milliseconds) }
        let gate = scene.store.stallReleases()
        let lease = try await scene.lock().acquire()
        let release = Task { await lease.release() }
        let end = LeaseClock.Instant(offset: .milliseconds(milliseconds))
        await scene.clock.settle { scene.store.released.count == 1 }
        await scene.advance(to: Double(milliseconds - 1) / 1_000)
        await scene.clock.settle { scene.clock.nextDeadline == end }
        scene.clock.jump(to: end)
        #expect(await release.value == .pending)
        gate.open()
    }
}
