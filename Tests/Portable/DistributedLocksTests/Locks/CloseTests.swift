import DistributedLocksTesting
import InMemoryLogging
import ServiceLifecycle
import ServiceLifecycleTestKit
import Testing

@testable import DistributedLocks

/// The end of a service, in every phase of a lock.
@Suite struct CloseTests {
    let scene = ServiceScene()
    var store: ScriptedStore { scene.store }
    var clock: ManualClock { scene.clock }

    @Test func `Held leases are lost and given back before the store is closed`() async throws {
        let lease = try await scene.lock().acquire()
        await scene.service.close()
        #expect(lease.state == .lost(.closed))
        #expect(await lease.release() == .alreadyLost(.closed))
        #expect(store.released.count == 1)
        #expect(store.closed.count == 1)
    }

    @Test func `A body is cancelled, and withLock says why`() async throws {
        let lock = try scene.lock()
        let work = Task { [clock = clock.leaseClock] in
            try await lock.withLock { _ in try await clock.sleep(for: .seconds(1_000)) }
        }
        await clock.settle { clock.sleeperCount == 2 }
        await scene.service.close()
        await #expect(throws: LockError.lost(lock.name, .closed)) { try await work.value }
    }

    @Test func `Requests after closing end with closed, and do not reach the store`() async throws {
        await scene.service.close()
        await #expect(throws: LockError.closed(store: "scripted:")) { try await scene.lock().acquire() }
        await #expect(throws: LockError.closed(store: "scripted:")) { try await scene.lock().tryAcquire() }
        #expect(store.acquired.count == 0)
    }

    @Test func `A grant that arrives while the service closes is given back`() async throws {
        let gate = store.stallAcquires()
        let lock = try scene.lock()
        let work = Task { try await lock.withLock { _ in Issue.record("the body ran after the end") } }
        await clock.settle { store.acquired.count == 1 }
        await scene.service.close()
        gate.open()
        await #expect(throws: LockError.closed(store: "scripted:")) { try await work.value }
        #expect(await clock.settle { store.released.count == 1 })
        #expect(scene.logs.entries.map { "\($0.message)" } == [], "no lease was lost")
    }

    @Test func `Waiters end with closed when the service closes, without a log message`() async throws {
        let logs = InMemoryLogHandler()
        let base = MemoryStore(clock: clock.leaseClock)
        let service = LockService(base, configuration: .testing(logs))
        let lock = try service.lock("a")
        let lease = try await lock.acquire()
        let waiters = (0..<20).map { _ in Task { try await lock.withLock { _ in Issue.record("the body ran") } } }
        await clock.settle { (try? await base.status(of: lock.name))?.waiters.count == 20 }
        await service.close()
        for waiter in waiters {
            await #expect(throws: LockError.closed(store: "memory:")) { try await waiter.value }
        }
        await service.drain()
        #expect(lease.state == .lost(.closed))
        #expect(logs.entries.map { "\($0.message)" } == ["The lease is lost"], "that of the holder")
    }

    @Test func `A store that does not answer delays each call of close for a bounded time`() async throws {
        let gate = store.stallReleases()
        let lease = try await scene.lock("a").acquire()
        let other = try await scene.lock("b").acquire()
        let close = Task { await scene.service.close() }
        await scene.expectTimer(at: 1) { store.released.count == 2 }
        await scene.advance(until: close)
        #expect(clock.now == .at(1))
        let again = Task { await scene.service.close() }
        await scene.advance(until: again)
        #expect(clock.now == .at(1), "they have had their time")
        #expect(lease.state == .lost(.closed))
        #expect(other.state == .lost(.closed))
        gate.open()
        await scene.service.drain()
    }

    @Test func `Closing waits for a release under way no longer than its user`() async throws {
        let gate = store.stallReleases()
        let lease = try await scene.lock().acquire()
        let release = Task { await lease.release() }
        await scene.expectTimer(at: 5) { store.released.count == 1 }
        clock.jump(to: .at(4.5))
        let close = Task { await scene.service.close() }
        #expect(await clock.settle { scene.service.keeper.isClosed })
        await scene.advance(until: close)
        #expect(clock.now == .at(5))
        #expect(await release.value == .pending)
        gate.open()
        await scene.service.drain()
    }

    @Test func `A release that closing has overtaken does not blame another client`() async throws {
        let store = FaultyStore(MemoryStore(clock: scene.service.clock))
        let service = LockService(store)
        let lease = try await service.lock("a").acquire()
        try store.inject(.stalledRequest, into: .release)
        let release = Task { await lease.release() }
        #expect(await clock.settle { store.stalledCount == 1 })
        let close = Task { await service.close() }
        #expect(await clock.settle { service.keeper.isClosed })
        _ = try await store.base.release(lease.record.claim)
        store.resume()
        #expect(await release.value == .alreadyLost(.closed))
        await close.value
    }

    @Test func `A clean-up under way keeps its bound while the service closes`() async throws {
        let answer = Gate()
        let stall = store.stallReleases()
        let error = store.unreachable
        store.onAcquire { request in
            await answer.pass()
            throw error
        }
        let lock = try scene.lock()
        let work = Task { try await lock.acquire() }
        await clock.settle { store.acquired.count == 1 }
        clock.jump(to: .at(1))
        answer.open()
        await clock.settle { clock.nextDeadline == .at(2) }
        let close = Task { await scene.service.close() }
        #expect(await clock.settle { scene.service.keeper.isClosed })
        await scene.advance(to: 2)
        await #expect(throws: error) { try await work.value }
        await scene.advance(until: close)
        stall.open()
        await scene.service.drain()
    }

    @Test func `A second close has no effect`() async throws {
        let lease = try await scene.lock().acquire()
        await scene.service.close()
        await scene.service.close()
        #expect(lease.state == .lost(.closed))
        #expect(store.released.count == 1)
    }

    @Test func `As a service it runs until graceful shutdown, and then closes`() async throws {
        let lease = try await scene.lock().acquire()
        let group = ServiceGroup(services: [scene.service], logger: scene.service.configuration.logger)
        try await testGracefulShutdown { trigger in
            try await withThrowingTaskGroup(of: Void.self) { tasks in
                tasks.addTask { try await group.run() }
                for _ in 0..<100 { await Task.yield() }
                #expect(lease.state == .held)
                trigger.triggerGracefulShutdown()
                try await tasks.waitForAll()
            }
        }
        #expect(lease.state == .lost(.closed))
        #expect(store.closed.count == 1)
        #expect(store.released.count == 1)
    }

    @Test func `As a service it also closes on cancellation`() async throws {
        let lease = try await scene.lock().acquire()
        let run = Task { [service = scene.service] in try await service.run() }
        run.cancel()
        try await run.value
        #expect(lease.state == .lost(.closed))
        #expect(store.closed.count == 1)
    }
}
