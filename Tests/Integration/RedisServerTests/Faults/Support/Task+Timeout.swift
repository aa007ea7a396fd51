import DistributedLocks
import TestSupport

extension Task {
    /// The value of a task that has no timeout in real time. Cancels it, and throws, after `waitTimeout`.
    @discardableResult
    func valueOrTimeout() async throws -> Success {
        defer { cancel() }
        let ended = Latch<Void>()
        Task<Void, Never> {
            _ = await self.result
            ended.open(())
        }
        try await waitUntil("the end of a task") { ended.current != nil }
        return try await result.get()
    }
}
