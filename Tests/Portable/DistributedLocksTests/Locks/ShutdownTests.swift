import DistributedLocksTesting
import ServiceLifecycleTestKit
import Testing

@testable import DistributedLocks

@Suite struct ShutdownTests {
    enum Form: CaseIterable {
        case lock, acquire, reader, group, pool, once, sequence
    }

    private let clock = ManualClock()
    private let locks: LockService

    init() { locks = LockService(MemoryStore(clock: clock.leaseClock), configuration: .testing()) }

    /// Does some work under the name `a`.
    private func work(_ form: Form, _ options: LockOptions) async throws {
        let lock = try locks.lock("a", options: options)
        switch form {
        case .lock: try await lock.withLock { _ in }
        case .acquire: try await lock.acquire().release()
        case .reader: try await locks.readWriteLock("a", options: options).withReadLock { _ in }
        case .group: try await locks.lock(all: ["0", "a"], options: options).withLock { _ in }
        case .pool: try await locks.pool("a", of: [1], options: options).withResource { _, _ in }
        case .once: try await lock.once(in: "slot", timeout: nil) { _ in }
        case .sequence: try await lock.withLock(sequence: 1) { _ in }
        }
    }

    private func waiters() async throws -> Int { try await locks.store.status(of: LockName("a")).waiters.count }

    @Test(arguments: Form.allCases)
    func `Graceful shutdown ends a wait that has the option, and leaves no claim`(_ form: Form) async throws {
        let held = try await locks.lock("a").acquire()
        let options = LockOptions(cancelsWaitOnShutdown: true)
        try await testGracefulShutdown { trigger in
            let waiter = Task { try await work(form, options) }
            await clock.advance(by: .seconds(1))
            let count = try await waiters()
            #expect(count == 1)
            trigger.triggerGracefulShutdown()
            await #expect(throws: CancellationError.self) { try await waiter.value }
            await held.release()
            await #expect(throws: CancellationError.self) { try await work(form, options) }
        }
        #expect(try await locks.list().isEmpty)
        try await work(form, options)
    }

    @Test(arguments: Form.allCases)
    func `Without the option a wait goes on through a graceful shutdown`(_ form: Form) async throws {
        let held = try await locks.lock("a").acquire()
        try await testGracefulShutdown { trigger in
            let waiter = Task { try await work(form, LockOptions()) }
            await clock.advance(by: .seconds(1))
            trigger.triggerGracefulShutdown()
            await clock.advance(by: .seconds(1))
            let count = try await waiters()
            #expect(count == 1)
            await held.release()
            try await waiter.value
        }
    }

    @Test func `Graceful shutdown does not cancel a body that has started`() async throws {
        let lock = try locks.lock("a", options: LockOptions(cancelsWaitOnShutdown: true))
        let isCancelled = try await testGracefulShutdown { trigger in
            try await lock.withLock { lease in
                trigger.triggerGracefulShutdown()
                await clock.advance(by: .seconds(1))
                try lease.checkHeld()
                return Task.isCancelled
            }
        }
        #expect(!isCancelled)
    }
}
