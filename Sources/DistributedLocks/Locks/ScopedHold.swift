import ServiceContextModule
import Tracing

/// Runs one body under leases. The body is cancelled when a lease is lost; the leases are released in every case.
struct ScopedHold<Argument: Sendable> {
    let leases: [Lease]
    /// The argument of the body: the lease, or the group of leases.
    let argument: Argument

    func run<Result: Sendable>(
        _ body: sending @escaping @isolated(any) (Argument) async throws -> Result
    ) async throws -> Result {
        let held = HeldLeases.current.adding(leases)
        let (context, argument) = (context, argument)
        // A task of its own, so that a loss can cancel the body but not the caller. It does not begin on the caller's
        // thread: until the body first suspended, neither a loss nor the caller could cancel it.
        let task = Task(executorPreference: leases.first?.keeper.configuration.bodyExecutor) {
            try await HeldLeases.$current.withValue(held) {
                try await ServiceContext.$current.withValue(context) { try await body(argument) }
            }
        }
        let observations = leases.map { $0.onLoss { _ in task.cancel() } }
        let result = await task.resultPassingCancellation
        return try outcome(of: result, loss: await release(observations))
    }

    /// Runs `body` in the caller's task, which a loss does not cancel.
    func runInCurrentTask<Result>(_ body: (Argument) async throws -> Result) async throws -> Result {
        let held = HeldLeases.current.adding(leases)
        let result: Swift.Result<Result, any Error>
        do {
            let value = try await HeldLeases.$current.withValue(held) {
                try await ServiceContext.$current.withValue(context) { try await body(argument) }
            }
            result = .success(value)
        } catch {
            result = .failure(error)
        }
        let loss = await release()
        return try outcome(of: result, loss: loss)
    }

    /// The context of the innermost lock.
    private var context: ServiceContext? { leases.last?.record.span.context ?? ServiceContext.current }

    /// Releases the leases.
    ///
    /// - Returns: The loss of a lease on which the body relied.
    private func release(_ observations: [LossObservation] = []) async -> LockError? {
        let states = leases.map { $0.state }
        for observation in observations { observation.cancel() }
        let results = await LeaseGroup(leases: leases).release()
        for (lease, (state, result)) in zip(leases, zip(states, results)) {
            if let reason = state.lossReason { return .lost(lease.name, reason) }
            // Releasing the lease inside the body is the body's own decision.
            if case .alreadyLost(let reason) = result, state != .released { return .lost(lease.name, reason) }
        }
        return nil
    }

    private func outcome<Result>(of result: Swift.Result<Result, any Error>, loss: LockError?) throws -> Result {
        guard let loss else { return try result.get() }
        switch result {
        case .success:
            throw loss
        case .failure(let error):
            // The body's own error is never hidden. A cancellation that the loss has caused is reported as the loss.
            if error is CancellationError, !Task.isCancelled { throw loss }
            throw error
        }
    }
}

extension ScopedHold<Lease> {
    /// For one lease.
    init(_ lease: Lease) {
        self.init(leases: [lease], argument: lease)
    }
}
