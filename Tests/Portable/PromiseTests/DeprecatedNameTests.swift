import DistributedLocks
import Testing

/// Deprecated names that the promised programs do not use still give the right answer.
@Suite struct DeprecatedNameTests {
    @Test func `tellsOfContention says whether the store reports waiters`() async throws {
        let (reporting, silent) = (LockService(MemoryStore()), LockService(SmallStore()))
        #expect(reporting.tellsOfContention && reporting.signalsContention)
        #expect(!silent.tellsOfContention && !silent.signalsContention)
        for locks in [reporting, silent] { await locks.close() }
    }
}
