import DistributedLocksTesting
import ServiceLifecycle
import Synchronization
import Testing

@testable import DistributedLocks

/// A body is the closure that runs under a lock. Closing a service cancels its bodies, but must keep each lock until
/// its body has returned, or another holder could start beside it. The store closes after the last body.
@Suite struct CloseUnderBodyTests {
    private let clock = ManualClock()
    private let store: MemoryStore
    private let locks: LockService
    /// Opened to let a body return that ignores cancellation.
    private let step = Gate()
    private let closed = LockError.closed(store: "memory:")

    init() {
        store = MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.seconds(1) ... .seconds(3_600)))
        locks = LockService(store, configuration: .testing())
    }

    /// Starts a body that ignores its cancellation until ``step`` opens.
    private func slowBody(on service: LockService, _ name: String = "a") async -> Task<Void, any Error> {
        let started = Recorder<Void>()
        let task = Task {
            try await service.withLock(name) {
                started.add(())
                await step.pass()
            }
        }
        await clock.settle { started.count == 1 }
        return task
    }

    /// Closes a service, and checks that `close()` returns after its timeout of 1 s.
    private func close(_ service: LockService) async {
        let returned = Recorder<Duration>()
        let start = clock.now
        Task {
            await service.close()
            returned.add(start.duration(to: clock.now))
        }
        await clock.advance(by: .seconds(1))
        await clock.settle { returned.count == 1 }
        #expect(returned.all == [.seconds(1)])
    }

    private func holders(of name: String = "a") async throws -> Int {
        try await store.status(of: LockName(name)).holders.count
    }

    private func expectClosedStore(sourceLocation: SourceLocation = #_sourceLocation) {
        #expect(store.state.withLock { $0.claims.isClosed }, sourceLocation: sourceLocation)
    }

    @Test func `Closing returns in time, and the lock is renewed until the body has returned`() async throws {
        let body = await slowBody(on: locks)
        let lease = try await locks.lock("b").acquire()
        await close(locks)
        #expect(lease.state == .lost(.closed))
        #expect(try await holders(of: "b") == 0)
        await clock.advance(by: .seconds(100))
        #expect(try await holders() == 1)
        await #expect(throws: closed) { try await locks.lock("b").acquire() }
        step.open()
        await #expect(throws: LockError.lost(try LockName("a"), .closed)) { try await body.value }
        expectClosedStore()
        #expect(await clock.settle { clock.sleeperCount == 0 })
    }

    @Test(arguments: [false, true])
    func `All waits end at once while a body keeps the store open`(isForeignStore: Bool) async throws {
        let locks = isForeignStore ? LockService(FaultyStore(store), configuration: .testing()) : locks
        let body = await slowBody(on: locks)
        let waits = [
            Task { try await locks.withLock("a") {} },
            Task { try await locks.election("a").lead { _ in } },
            Task { try await locks.pool("a", of: [1]).withResource { _, _ in } },
            Task { _ = try await locks.lock("a").once(in: "slot", timeout: nil) { _ in } },
            Task { try await locks.lock(all: ["a", "b"]).withLock { _ in } },
        ]
        let observer = Task { for await _ in try locks.election("a").leaders {} }
        await clock.settle { (try? await store.status(of: LockName("a")))?.waiters.count == waits.count }
        let closing = Task { await locks.close() }
        for wait in waits { await #expect(throws: closed) { try await wait.value } }
        try await observer.value
        #expect(try await store.list().map(\.participants.count) == [1])
        step.open()
        await closing.value
        #expect(clock.now == .at(0))
        expectClosedStore()
        _ = await body.result
    }

    @Test func `A body that closes its service is cancelled, and keeps its lock`() async throws {
        await #expect(throws: LockError.lost(try LockName("a"), .closed)) {
            try await locks.withLock("a") {
                await locks.close()
                #expect(Task.isCancelled)
                let holders = try await holders()
                #expect(holders == 1)
            }
        }
        #expect(clock.now == .at(0))
        expectClosedStore()
    }

    @Test func `A cancelled run returns only after the last body`() async throws {
        let body = await slowBody(on: locks)
        let returned = Recorder<Void>()
        let run = Task {
            try await locks.run()
            returned.add(())
        }
        run.cancel()
        await clock.advance(by: .seconds(100))
        #expect(returned.count == 0)
        #expect(try await holders() == 1)
        step.open()
        try await run.value
        expectClosedStore()
        _ = await body.result
    }

    @Test func `A service that runs inside its own body does not wait for that`() async throws {
        await #expect(throws: LockError.lost(try LockName("a"), .closed)) {
            try await locks.withLock("a") {
                withUnsafeCurrentTask { $0?.cancel() }
                try await locks.run()
            }
        }
        expectClosedStore()
    }

    @Test func `Closing one service keeps the store open for the bodies of another`() async throws {
        let other = LockService(store, configuration: .testing { $0.random = RandomSource(SeededGenerator(seed: 2)) })
        let body = await slowBody(on: other)
        await close(locks)
        await clock.advance(by: .seconds(100))
        #expect(try await holders() == 1)
        await #expect(throws: closed) { try await other.lock("b").acquire() }
        step.open()
        await #expect(throws: LockError.lost(try LockName("a"), .closed)) { try await body.value }
        expectClosedStore()
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A job that finishes after the close records its end`(_ guarantee: OnceGuarantee) async throws {
        let other = await slowBody(on: locks, "b")
        await #expect(throws: LockError.lost(try LockName("a"), .closed)) {
            try await locks.lock("a").once(in: "slot", guarantee: guarantee) { _ in await locks.close() }
        }
        #expect(try await locks.lock("a").lastRun()?.end?.code == 0)
        step.open()
        _ = await other.result
    }

    @Test func `A lease that expires under a body is released only when the body has returned`() async throws {
        let scene = ServiceScene()
        scene.store.answerRenewals(.unknown(scene.store.unreachable))
        let body = await slowBody(on: scene.service)
        await scene.advance(to: 60)
        let renewals = scene.store.renewed.count
        await scene.advance(to: 120)
        #expect(scene.store.renewed.count == renewals)
        #expect(scene.store.released.count == 0)
        step.open()
        await #expect(throws: LockError.lost(try LockName("a"), .expired)) { try await body.value }
        #expect(await clock.settle { scene.store.released.count == 1 })
    }

    @Test func `A body whose session has outlived its lease does not wait for its own claim`() async throws {
        let scene = ServiceScene(lifetime: .session(timeout: .seconds(30)))
        scene.store.onAcquire { request in
            .granted(Grant(claim: request.claim, token: FencingToken(rawValue: 1), validity: .until(.at(30))))
        }
        let lock = try scene.lock(options: LockOptions(reentrant: true))
        await #expect(throws: LockError.lost(lock.name, .expired)) {
            try await lock.withLockInCurrentTask { _ in
                scene.clock.jump(to: .at(31))
                try await lock.withLock { _ in }
            }
        }
        #expect(scene.store.acquired.count == 1)
    }
}
