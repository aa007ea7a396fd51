import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// A lock's history lists its recent holds, which `record` writes to the store. Work that ends after its service has
/// begun to close must still get its true outcome there. `locks` is the service that closes, and `other` is a second
/// client of the same store.
@Suite struct ClosingHistoryTests {
    private let scene = OnceScene()
    private let clients: [OnceScene.Client]
    /// Opened to let the work return.
    private let step = Latch<Void>()
    /// Opened to release the lock "open", which keeps the store open.
    private let end = Latch<Void>()

    init() { clients = scene.clients(2, sparesHistories: false) }

    private var locks: LockService { clients[0].service }
    private var other: LockService { clients[1].service }

    /// Waits for `step`, and ignores cancellation.
    private func work() async { _ = await step.value(for: step.enter()) }

    private func startWork(_ options: LockOptions = LockOptions()) {
        Task {
            try await locks.lock("a", options: options).withLock { lease in
                try await locks.record(lease) { await work() }
            }
        }
    }

    private func beginClosing() async {
        // Keeps the store open until the history has been read.
        Task { try await locks.withLock("open") { _ = await end.value(for: end.enter()) } }
        await scene.clock.advance(by: .zero)
        Task { await locks.close() }
        await scene.clock.advance(by: .zero)
    }

    private func finishWork() async throws -> [HoldRecord.Outcome] {
        step.open(())
        await scene.clock.advance(by: .seconds(4))
        defer { end.open(()) }
        #expect(try await other.store.list().map(\.name.text) == ["open"])
        return try await other.history(of: "a").map(\.outcome)
    }

    @Test(arguments: [0, 100]) func `Work that keeps its lock during closing has its end recorded`(after seconds: Int)
        async throws
    {
        startWork()
        await beginClosing()
        await scene.clock.advance(by: .seconds(seconds))
        #expect(try await finishWork() == [.ended(code: 0)])
    }

    @Test func `Work on a pool's resource has its end recorded during closing`() async throws {
        let pool = try locks.pool("a", of: [0])
        Task { try await pool.withResource { _, lease in try await locks.record(lease) { await work() } } }
        await beginClosing()
        #expect(try await finishWork() == [.ended(code: 0)])
    }

    @Test func `Work that closing cancels is recorded as failed`() async throws {
        Task {
            try await locks.lock("a").withLock { lease in try await locks.record(lease) { try await step.value() } }
        }
        await beginClosing()
        #expect(try await finishWork() == [.ended(code: 1)])
    }

    @Test(arguments: [false, true]) func `A loss during closing is recorded`(isForced: Bool) async throws {
        startWork(LockOptions(holdAtMost: isForced ? nil : .seconds(5)))
        await beginClosing()
        if isForced { _ = try await other.forceRelease("a") }
        await scene.clock.advance(by: .seconds(20))
        #expect(try await finishWork() == [.lost])
    }

    @Test func `Closing does not end the wait for another writer of the history`() async throws {
        startWork()
        await scene.clock.advance(by: .zero)
        // Each update of the history takes this lock.
        let writer = try await other.lock("a:dlock-history").acquire()
        step.open(())
        await beginClosing()
        await writer.release()
        #expect(try await finishWork() == [.ended(code: 0)])
    }
}
