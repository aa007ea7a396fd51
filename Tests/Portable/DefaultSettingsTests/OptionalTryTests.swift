import DistributedLocks
import Testing

// Debian's Swift 6.2 crashes on these bodies. ExplicitVoidTests has the form that it compiles.
#if compiler(>=6.3)
    /// `try?` before a body of several statements, in an actor. That it compiles is half of the test.
    @Suite struct OptionalTryTests {
        private actor Cache {
            private var refreshes = 0

            private func refresh() async {
                await Task.yield()
                refreshes += 1
            }

            func refreshInEachForm(_ locks: LockService) async throws -> Int {
                let lock = try locks.lock("a")
                let table = try locks.readWriteLock("b")
                let permits = try locks.semaphore("c", permits: 1)
                let group = try locks.lock(all: ["d", "e"])
                let pool = try locks.pool("f", of: [1])
                try? await lock.withLock { _ in
                    self.preconditionIsolated()
                    await self.refresh()
                }
                try? await lock.withLock(until: ContinuousClock.now) { _ in
                    self.preconditionIsolated()
                    await self.refresh()
                }
                try? await lock.withLock(sequence: 1) { _ in
                    self.preconditionIsolated()
                    await self.refresh()
                }
                try? await locks.withLock("a") {
                    self.preconditionIsolated()
                    await self.refresh()
                }
                try? await table.withReadLock { _ in
                    self.preconditionIsolated()
                    await self.refresh()
                }
                try? await table.withWriteLock { _ in
                    self.preconditionIsolated()
                    await self.refresh()
                }
                try? await permits.withPermit { _ in
                    self.preconditionIsolated()
                    await self.refresh()
                }
                try? await group.withLock { _ in
                    self.preconditionIsolated()
                    await self.refresh()
                }
                try? await pool.withResource { _, _ in
                    self.preconditionIsolated()
                    await self.refresh()
                }
                try? await pool.withResources(count: 1) { _, _ in
                    self.preconditionIsolated()
                    await self.refresh()
                }
                return refreshes
            }
        }

        @MainActor private final class Screen {
            var draws = 0

            func draw(under lock: DistributedLock) async {
                try? await lock.withLock { _ in
                    await Task.yield()
                    MainActor.preconditionIsolated()
                    self.draws += 1
                }
            }
        }

        private let locks = LockService(MemoryStore())

        @Test func `In an actor, each form runs a body after try? on that actor`() async throws {
            #expect(try await Cache().refreshInEachForm(locks) == 10)
        }

        @MainActor @Test func `On the main actor, a body after try? runs on that actor`() async throws {
            let screen = Screen()
            try await screen.draw(under: locks.lock("a"))
            #expect(screen.draws == 1)
        }

        /// An overload for bodies without a result would turn this one into statements.
        @Test func `A body that is one if expression keeps its result`() async throws {
            let result = try await locks.lock("a").withLock { lease in if lease.mode == .exclusive { 1 } else { 2 } }
            #expect(result == 1)
        }
    }
#endif
