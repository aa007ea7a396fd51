import Logging

// Warns of a task that waits for a lock which it holds itself. Locks are not re-entrant, so it would wait for ever.

extension LockService {
    /// A body is the closure that runs under a lock. A task that a body has started cannot be told from the body
    /// itself, but gets the lock when that body returns. So only a long wait is reported.
    private static let ownHoldDelay = Duration.seconds(10)

    /// Warns if a request keeps waiting for a lock that its own task holds.
    ///
    /// - Returns: The timer, to be cancelled when the wait ends; `nil` if the task's leases are not in the way.
    func warnOfOwnHold(_ lock: DistributedLock, _ claim: LockClaim, inside held: HeldLeases) -> Task<Void, any Error>? {
        guard held.blocks(lock) else { return nil }
        let due = clock.now.advanced(by: Self.ownHoldDelay)
        return Task(executorPreference: configuration.taskExecutor) { [self] in
            try await clock.sleep(until: due)
            guard held.blocks(lock), let hold = held.hold(of: lock) else { return }
            configuration.logger.warning(
                "This task may be waiting for itself: \(hold.description). Ignore this if the body that holds the lock has started the task, and does not await it",
                metadata: LockMetadata.of(claim)
            )
        }
    }
}
