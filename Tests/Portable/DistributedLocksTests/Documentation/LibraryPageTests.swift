import DistributedLocks
import Testing

/// The Swift code of docs/start/library.md is here once more, line by line, so that it is compiled and run; a test
/// compares them.
@Suite struct LibraryPageTests {
    private func report() async throws -> String { "written" }

    /// The program of docs/start/library.md, which holds its lock for a while: only compiled.
    private func program() async throws {
        let locks = LockService(try FileStore(directory: FileStore.defaultDirectory()))

        try await locks.lock("report").withLock { lease in
            print("has the lock, with token \(lease.fencingToken)")
            try await Task.sleep(for: .seconds(10))
        }
    }

    @Test func `The first example works`() async throws {
        let locks = LockService(try FileStore(directory: FileStore.defaultDirectory()))
        // Other tests use these names in the same folder, in other processes.
        let turn = try await locks.lock("tests/first-example").acquire()

        // the short form; the body may also take the lease
        try await locks.withLock("orders/42") { _ = try await report() }

        // nil: another client holds the lock, or waits for it
        let done = try await locks.lock("nightly").withLockIfAvailable { _ in try await report() }

        // at most five seconds of waiting
        let text = try await locks.lock("orders/42").withLock(timeout: .seconds(5)) { _ in
            try await report()
        }
        do {
            try await locks.lock("nightly").withLock(timeout: .seconds(5)) { _ in _ = try await report() }
        } catch LockError.timedOut(let name, _, let contention) {
            print("\(name) is held by \(contention.holders)")
        } catch let error as LockError {
            print(error)  // a sentence, as error.localizedDescription
        }
        #expect(done == "written")
        #expect(text == "written")
        await turn.release()
        await locks.close()
    }

    @Test func `A lock is acquired without a body`() async throws {
        let locks = LockService(MemoryStore())
        let migration = try locks.lock("migration", options: LockOptions(holdAtMost: .seconds(600)))
        let lease = try await migration.acquire(timeout: .seconds(30))
        try lease.checkHeld()  // throws LockError.lost right before a step that needs the lock
        await lease.release()
        #expect(try await locks.status(of: "migration").isIdle)
    }

    @Test func `The code of the page is that of these tests`() throws {
        #expect(try DocumentedCode.compare("docs/start/library.md", with: #filePath) >= 21)
    }
}
