import Logging

// Warns of a task that waits for the lock of a body which has started it. Only the body's own request is refused.

extension LockService {
    /// Such a task gets the lock when the body returns, unless the body awaits it. So only a long wait is reported.
    private static let ownHoldDelay = Duration.seconds(10)

    /// Warns if a request keeps waiting for the lock of a body around it.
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
