import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

@Suite struct MemoryStoreConformanceTests {
    @Test(arguments: StoreConformance.checks)
    func `A memory store with lasting claims conforms under a manual clock`(_ check: ConformanceCheck) async throws {
        let clock = ManualClock()
        let store = MemoryStore(clock: clock.leaseClock)
        try await check.run(on: StoreFixture(clock: clock) { store }).cancelTestIfSkipped()
    }

    @Test(arguments: StoreConformance.checks)
    func `A memory store with expiring claims conforms under a manual clock`(_ check: ConformanceCheck) async throws {
        let clock = ManualClock()
        let store = MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.milliseconds(100)...(.seconds(3_600))))
        try await check.run(on: StoreFixture(clock: clock) { store }).cancelTestIfSkipped()
    }
}
