import DistributedLocks
import Testing

/// The Swift code of README.md as it was at 90e4bb1.
@Suite struct FormerReadme {
    struct Database: Sendable {
        func save(_ order: String, ifNewerThan token: FencingToken) async throws {}
    }

    private let db = Database()
    private let order = "an order"

    private func report() async throws -> String { "written" }

    private func train(token: FencingToken) async throws -> FencingToken { token }

    @Test func `The first example works`() async throws {
        let locks = LockService(try FileStore(directory: FileStore.defaultDirectory()))
        // Other tests use these names in the same folder, in other processes.
        let turn = try await locks.lock("tests/first-example").acquire()

        try await locks.lock("orders/42").withLock { lease in  // waits its turn
            try await db.save(order, ifNewerThan: lease.fencingToken)
        }  // released: on return, on throw, on cancellation

        // nil: somebody else is at it
        let done = try await locks.lock("nightly").withLockIfAvailable { _ in try await report() }

        // at most five seconds of waiting
        let text = try await locks.lock("orders/42").withLock(timeout: .seconds(5)) { _ in try await report() }
        #expect(done == "written")
        #expect(text == "written")
        await turn.release()
        await locks.close()
    }

    @Test func `The examples of the other kinds of locks work`() async throws {
        let locks = LockService(MemoryStore())
        let catalog = try locks.readWriteLock("catalog")
        let seen = try await catalog.withReadLock { _ in try await report() }
        let made = try await catalog.withWriteLock(timeout: .seconds(10)) { _ in try await report() }

        let gpus = try locks.semaphore("gpu", permits: 4)
        let result = try await gpus.withPermit { lease in try await train(token: lease.fencingToken) }

        let migration = try locks.lock("migration", options: LockOptions(holdAtMost: .seconds(600)))
        let lease = try await migration.acquire(timeout: .seconds(30))
        try lease.checkHeld()  // throws LockError.lost right before a step that needs the lock
        await lease.release()
        #expect(seen == made)
        #expect(result > FencingToken(rawValue: 0))
    }
}
