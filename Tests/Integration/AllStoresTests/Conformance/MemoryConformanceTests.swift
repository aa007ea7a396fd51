import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

/// In real time, on all threads. `MemoryStoreConformanceTests` has the same under a manual clock.
@Suite struct MemoryConformanceTests {
    @Test(arguments: StoreConformance.checks)
    func `A memory store with lasting claims conforms`(_ check: ConformanceCheck) async throws {
        let store = MemoryStore()
        var fixture = StoreFixture { store }
        fixture.limit = waitTimeout
        try await check.run(on: fixture).cancelTestIfSkipped()
    }

    @Test(arguments: StoreConformance.checks)
    func `A memory store with expiring claims conforms`(_ check: ConformanceCheck) async throws {
        let store = MemoryStore(lifetime: .expiring(.milliseconds(100)...(.seconds(3_600))))
        var fixture = StoreFixture { store }
        fixture.shortTTL = .milliseconds(400)
        fixture.limit = waitTimeout
        try await check.run(on: fixture).cancelTestIfSkipped()
    }
}
