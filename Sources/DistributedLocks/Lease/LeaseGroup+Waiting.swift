extension LeaseGroup {
    /// The error of a request that has lost one of these leases before its work began; `nil` if all are held.
    package var lossError: LockError? {
        for lease in leases { if let loss = lease.lossError { return loss } }
        return nil
    }

    /// Waits for something that is of use only together with these leases. The loss of one cancels the wait.
    ///
    /// A result that crosses a loss is still returned, so that the caller can release it. Check ``lossError`` after the
    /// last suspension.
    ///
    /// - Throws: The loss, or the error of `wait`.
    func whileHeld<Value: Sendable>(_ wait: @escaping @Sendable () async throws -> Value) async throws -> Value {
        guard let first = leases.first else { return try await wait() }
        let task = Task.begun(on: first.keeper.configuration.taskExecutor, wait)
        let observations = onLoss { _, _ in task.cancel() }
        defer { for observation in observations { observation.cancel() } }
        do {
            return try await task.resultPassingCancellation.get()
        } catch let error as CancellationError where !Task.isCancelled {
            throw lossError ?? error
        }
    }
}
