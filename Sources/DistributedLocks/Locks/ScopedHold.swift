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
        let work: @concurrent () async throws -> Result = {
            try await HeldLeases.$current.withValue(held) {
                guard let context else { return try await body(argument) }
                return try await ServiceContext.$current.withValue(context) { try await body(argument) }
            }
        }
        // Even a preference of `nil` makes each suspension of a task slower.
        let task =
            if let executor = leases.first?.keeper.configuration.bodyExecutor {
                Task(executorPreference: executor, operation: work)
            } else {
                Task(operation: work)
            }
        // The observers end with the leases.
        for lease in leases {
            lease.record.observe(at: lease.keeper.clock.now) { if case .lost = $0 { task.cancel() } }
        }
        let result = await task.resultPassingCancellation
        guard let loss = await release() else { return try result.get() }
        throw Self.error(after: loss, result)
    }

    /// Runs `body` in the caller's task, which a loss does not cancel.
    func runInCurrentTask<Result>(_ body: (Argument) async throws -> Result) async throws -> Result {
        let held = HeldLeases.current.adding(leases)
        let result: Swift.Result<Result, any Error>
        do {
            let value = try await HeldLeases.$current.withValue(held) {
                guard let context else { return try await body(argument) }
                return try await ServiceContext.$current.withValue(context) { try await body(argument) }
            }
            result = .success(value)
        } catch {
            result = .failure(error)
        }
        guard let loss = await release() else { return try result.get() }
        throw Self.error(after: loss, result)
    }

    /// The context of the innermost lock's span; `nil` without tracing.
    private var context: ServiceContext? { leases.last?.record.span?.context }

    /// Releases the leases.
    ///
    /// - Returns: The loss of a lease on which the body relied.
    private func release() async -> LockError? {
        if leases.count == 1 {
            let (lease, state) = (leases[0], leases[0].state)
            return Self.loss(of: lease, in: state, await lease.release())
        }
        let states = leases.map { $0.state }
        let results = await LeaseGroup(leases: leases).release()
        return leases.indices.lazy.compactMap { Self.loss(of: leases[$0], in: states[$0], results[$0]) }.first
    }

    /// The loss of a lease, by its state before the release and the result of that.
    private static func loss(of lease: Lease, in state: LeaseState, _ result: Lease.ReleaseResult) -> LockError? {
        if let reason = state.lossReason { return .lost(lease.name, reason) }
        // Releasing the lease inside the body is the body's own decision.
        if case .alreadyLost(let reason) = result, state != .released { return .lost(lease.name, reason) }
        return nil
    }

    /// The body's own error is never hidden. A cancellation that the loss has caused is reported as the loss.
    private static func error<Result>(after loss: LockError, _ result: Swift.Result<Result, any Error>) -> any Error {
        guard case .failure(let error) = result else { return loss }
        return error is CancellationError && !Task.isCancelled ? loss : error
    }
}

extension ScopedHold<Lease> {
    /// For one lease.
    init(_ lease: Lease) {
        self.init(leases: [lease], argument: lease)
    }
}
