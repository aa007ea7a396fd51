import DistributedLocks
import DistributedLocksTesting
import Testing

/// The Swift code of docs/guides/testing.md is here once more, line by line; a test compares the two.
@Suite struct TestingPageTests {
    private func send() async throws {}

    func sendReport(_ locks: LockService) async throws -> Bool {
        try await locks.lock("report").withLockIfAvailable { _ in try await send() } != nil
    }

    @Test func `Two services on one store are two clients`() async throws {
        let store = MemoryStore()
        let mine = LockService(store)
        let others = LockService(store)  // another client of the same store

        let lease = try await others.lock("report").acquire()
        #expect(try await sendReport(mine) == false)  // the lock is busy
        await lease.release()
        #expect(try await sendReport(mine))
    }

    @Test func `The job runs again tomorrow`() async throws {
        let clock = ManualClock()
        let lock = try LockService(MemoryStore(clock: clock.leaseClock)).lock("report")
        #expect(try await lock.once(each: .day) { _ in "today" } == .ran("today"))
        await clock.advance(by: .seconds(86_400))
        #expect(try await lock.once(each: .day) { _ in "tomorrow" } == .ran("tomorrow"))
    }

    @Test func `Work loses its lock when renewals fail`() async throws {
        let clock = ManualClock()
        let leases = StoreCapabilities.Lifetime.expiring(.seconds(1)...(.seconds(60)))
        let store = FaultyStore(MemoryStore(clock: clock.leaseClock, lifetime: leases))
        let lock = try LockService(store).lock("report")

        let work = Task { try await lock.withLock { _ in try await clock.sleep(for: .seconds(3_600)) } }
        await clock.advance(by: .seconds(300))  // renewed every ten seconds, held all the time

        try store.keepInjecting(.lostRequest, into: [.renew])
        await clock.advance(by: .seconds(60))
        await #expect(throws: LockError.lost(lock.name, .expired)) { try await work.value }
    }

    @Test func `The code of the testing guide matches these tests`() throws {
        #expect(try DocumentedCode.compare("docs/guides/testing.md", with: #filePath) >= 18)
    }
}
