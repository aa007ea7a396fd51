package import DistributedLocks
package import HistoryChecking

extension LockHistory {
    /// One user asks for a lock, holds it for a while and releases it. The history records each step.
    ///
    /// - Parameters:
    ///   - lock: The lock.
    ///   - waitLimit: How long the user waits; zero for not at all.
    ///   - hold: How long the user holds the lock.
    ///   - cancellation: After how long the user's task is cancelled; `nil` for never.
    package func takeTurn(
        _ lock: DistributedLock,
        waitLimit: Duration,
        hold: Duration,
        cancelledAfter cancellation: Duration?
    ) async {
        let id = ask(process: "client", name: lock.name.text, waitLimit == .zero ? .none : .limited)
        let task = Task {
            let lease = try await lock.acquire(timeout: waitLimit)
            let isHeld = grant(id, lease)
            if isHeld {
                try? await Task.sleep(for: hold)
                release(id)
            }
            await lease.release()
            if isHeld { record(.released(id)) }
        }
        if let cancellation {
            try? await Task.sleep(for: cancellation)
            task.cancel()
        }
        if case .failure(let error) = await task.result { record(.denied(id, reason: "\(error)")) }
    }
}
