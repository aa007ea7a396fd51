extension LockService {
    /// How stores word a reply that is only late.
    private static let lateAnswers = ["no answer in time", "no connection in time", "has succeeded in time"]

    /// How errors name the store.
    package var storeLabel: String { store.label }

    /// The error of a wait that has ended before the store has shown whether the lock is free.
    var unansweredWait: LockError { .unreachable(store: store.label, reason: "no answer in time") }

    /// Adds advice to the error of a caller's wait that has expired before the store has answered.
    package func explainingShortWait(_ error: any Error, _ limit: WaitLimit) -> any Error {
        guard let deadline = limit.deadline, deadline <= clock.now else { return error }
        guard case LockError.unreachable(let store, let reason) = error else { return error }
        guard Self.lateAnswers.contains(where: { reason.contains($0) }) else { return error }
        let advice = "if the server is healthy, the timeout of the wait was too short for this connection"
        return LockError.unreachable(store: store, reason: "\(reason); \(advice)")
    }

    /// Gives one deadline to an acquire that consists of several requests, each with a timeout of its own.
    ///
    /// - Returns: `nil` if it is overdue. It is cancelled then, and cleans up in the background.
    func keepingDeadline(
        of limit: WaitLimit,
        _ acquire: @escaping @Sendable () async throws -> LeaseGroup
    ) async throws -> LeaseGroup? {
        guard let deadline = limit.deadline, isRemote, !Task.isCancelled else { return try await acquire() }
        let end = Latch<Void>()
        let task = Task.begun(on: configuration.taskExecutor) {
            defer { end.open(()) }
            return try await acquire()
        }
        await withTaskCancellationHandler {
            await wait(for: end, past: deadline)
        } onCancel: {
            task.cancel()
        }
        if end.current != nil { return try await task.value }

        task.cancel()
        _ = Task.begun(on: configuration.taskExecutor) { try await task.value.release() }
        try Task.checkCancellation()
        return nil
    }

    /// Waits a quarter longer than a plain lock may need to withdraw, since its error has the cause of an outage.
    private func wait(for end: Latch<Void>, past deadline: LeaseClock.Instant) async {
        await keeper.value(of: end, until: deadline)
        // In steps, so that a pause of this process does not count against the store.
        let quarter = max(configuration.cleanupTimeout, .seconds(1)) / 4
        for _ in 0..<5 { await keeper.value(of: end, until: clock.now.advanced(by: quarter)) }
    }
}
