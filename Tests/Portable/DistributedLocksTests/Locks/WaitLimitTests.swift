import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// How long each form of acquiring waits, as the store is asked.
@Suite struct WaitLimitTests {
    let clock = ManualClock()
    let service: LockService
    let holder: Lease

    init() async throws {
        service = LockService(MemoryStore(clock: clock.leaseClock), configuration: .testing())
        holder = try await service.lock("a").acquire()
    }

    private func end(_ body: @escaping @Sendable () async throws -> Void) async -> LockError? {
        let work = Task { try await body() }
        await clock.settle { clock.nextDeadline == .at(5) }
        clock.jump(to: .at(5))
        return await #expect(throws: LockError.self) { try await work.value }
    }

    @Test(arguments: 0..<5)
    func `Each form waits until its instant, and says for how long it has waited`(_ form: Int) async throws {
        let catalog = try service.readWriteLock("a")
        let permits = try service.semaphore("a", permits: 1)
        let forms: [@Sendable () async throws -> Void] = [
            { [service] in _ = try await service.lock("a").acquire(until: .at(5)) },
            { [service] in try await service.lock("a").withLock(until: .at(5)) { _ in } },
            { try await catalog.withReadLock(until: .at(5)) { _ in } },
            { try await catalog.withWriteLock(until: .at(5)) { _ in } },
            { try await permits.withPermit(until: .at(5)) { _ in } },
        ]
        guard case .timedOut(_, .seconds(5), let contention)? = await end(forms[form]) else {
            Issue.record("not timed out after five seconds")
            return
        }
        #expect(contention.holders.count == 1)
    }

    @Test func `An instant that has passed means not to wait`() async throws {
        clock.jump(to: .at(9))
        await #expect {
            _ = try await service.lock("a").acquire(until: .at(9))
        } throws: {
            if case LockError.busy = $0 { true } else { false }
        }
    }

    @Test func `The forms for a lock that may be free return nil where it is not`() async throws {
        let catalog = try service.readWriteLock("a")
        #expect(try await catalog.withReadLockIfAvailable { _ in 1 } == nil)
        #expect(try await catalog.withWriteLockIfAvailable { _ in 1 } == nil)
        #expect(try await service.semaphore("a", permits: 1).withPermitIfAvailable { _ in 1 } == nil)
        await holder.release()
        #expect(try await catalog.withReadLockIfAvailable { _ in 1 } == 1)
        #expect(try await catalog.withWriteLockIfAvailable { _ in 2 } == 2)
        #expect(try await service.semaphore("a", permits: 1).withPermitIfAvailable { _ in 3 } == 3)
    }
}
