import DistributedLocks
import DistributedLocksTesting
import Testing

/// Each API that takes a `ContinuousClock` deadline must wait until that deadline, measured on the store's clock, which
/// is a manual one here. A past deadline makes one attempt.
@Suite struct ContinuousDeadlineTests {
    private let clock = ManualClock()
    private let locks: LockService

    init() { locks = LockService(MemoryStore(clock: clock.leaseClock)) }

    /// Takes and releases the name "a" through the API that `form` selects.
    private func wait(_ form: Int, until deadline: ContinuousClock.Instant) async throws {
        switch form {
        case 0: await (try locks.lock("a").acquire(until: deadline)).release()
        case 1: try await locks.lock("a").withLock(until: deadline) { _ in }
        case 2: try await locks.readWriteLock("a").withReadLock(until: deadline) { #expect($0.mode == .shared) }
        case 3: try await locks.readWriteLock("a").withWriteLock(until: deadline) { #expect($0.mode == .exclusive) }
        case 4: try await locks.semaphore("a", permits: 2).withPermit(until: deadline) { _ in }
        case 5: await (try locks.lock(all: ["a", "b"]).acquire(until: deadline)).release()
        case 6: try await locks.lock(all: ["a", "b"]).withLock(until: deadline) { _ in }
        default: try await locks.pool("a", of: [1]).withResource(until: deadline) { _, _ in }
        }
    }

    @Test(arguments: 0...7)
    func `A wait ends at its deadline, and a past deadline takes only a free lock`(_ form: Int) async throws {
        try await wait(form, until: .now - .seconds(1))
        let lease = try await locks.lock("a").acquire()
        let late = await #expect(throws: LockError.self) { try await wait(form, until: .now - .seconds(1)) }
        guard case .busy = late else { throw try #require(late) }

        let waiter = Task { try await wait(form, until: .now + .seconds(3_600)) }
        #expect(try await clock.settle { try await locks.status(of: "a").waiters.count == 1 })
        await clock.advance(by: .seconds(3_000))
        #expect(try await locks.status(of: "a").waiters.count == 1)
        await clock.advance(by: .seconds(600))
        let error = await #expect(throws: LockError.self) { try await waiter.value }
        guard case .timedOut = error else { throw try #require(error) }
        await lease.release()
    }
}
