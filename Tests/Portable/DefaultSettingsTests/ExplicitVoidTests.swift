import DistributedLocks
import Testing

/// The manual's advice for `try?` before a body of several statements, with Swift 6.2.
@Suite struct ExplicitVoidTests {
    private actor Cache {
        private(set) var refreshes = 0

        func refresh(under lock: DistributedLock) async {
            try? await lock.withLock { _ -> Void in
                await Task.yield()
                self.preconditionIsolated()
                self.refreshes += 1
            }
        }
    }

    @Test func `A body with an explicit Void result runs on its actor`() async throws {
        let cache = Cache()
        try await cache.refresh(under: LockService(MemoryStore()).lock("a"))
        #expect(await cache.refreshes == 1)
    }
}
