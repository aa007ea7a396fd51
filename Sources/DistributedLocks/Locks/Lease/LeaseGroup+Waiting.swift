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
        var watch = GroupLossWatch()
        defer { watch.end() }
        return try await watch.whileHeld(leases, wait)
    }
}

/// Cancels waits when one of a growing list of leases is lost. It observes each lease once, however many waits follow.
struct GroupLossWatch {
    private var loss: Interruption?
    private var observations: [LossObservation] = []

    /// See ``LeaseGroup/whileHeld(_:)``. `leases` begins with those of the former calls.
    mutating func whileHeld<Value: Sendable>(
        _ leases: [Lease],
        _ wait: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        guard let first = leases.first else { return try await wait() }
        let loss = loss ?? Interruption(executor: first.keeper.configuration.taskExecutor)
        self.loss = loss
        observations += leases.dropFirst(observations.count).map { $0.onLoss { _ in loss.raise() } }
        do {
            return try await loss.running(wait)
        } catch let error as CancellationError where !Task.isCancelled {
            throw LeaseGroup(leases: leases).lossError ?? error
        }
    }

    func end() {
        for observation in observations { observation.cancel() }
    }
}
