import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

@Suite struct ClosingTests {
    /// A waiter that is added after all waits have been ended would never be woken.
    @Test func `A request that is queued while the store closes ends as well`() async throws {
        try await RedisScene.with { scene in
            let obstacle = try await scene.otherLock.acquire()
            let held = try await scene.service.lock("held").acquire()
            // The answer to the request comes after the waits have been ended, and before the connection is.
            let acquire = scene.proxy.when(.holdRequest) { $0.runs(.acquire) }
            let task = Task { try await scene.store.acquire(RedisScene.request(.unlimited)) }
            try await acquire.happened()
            let closing = Task { await scene.store.close() }
            try await waitUntil("the loss") { held.loss == .closed }
            acquire.letGo()
            let ended = Shared(false)
            let watcher = Task {
                _ = await task.result
                ended.withLock { $0 = true }
            }
            await closing.value
            try await waitUntil("the end of the wait") { ended.withLock { $0 } }
            task.cancel()
            await watcher.value
            await #expect(throws: LockError.self) { try await task.value }
            await obstacle.release()
        }
    }
}
