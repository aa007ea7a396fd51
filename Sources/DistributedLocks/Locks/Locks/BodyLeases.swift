import ServiceContextModule

/// The leases under which one body runs. Each is released when the last body under it has returned, and not before.
struct BodyLeases: Sendable {
    /// The leases that were acquired for this body.
    let own: [Lease]
    /// The leases of an outer body that this re-entrant one has joined (``HeldLeases/join(_:)``).
    let covering: [Lease]
    let form: BodyForm
    /// The leases that await the body: its own, and those that await its caller.
    private let awaiting: [Lease]

    /// To be called in the task that will await the body.
    init(own: [Lease], covering: [Lease], form: BodyForm) {
        (self.own, self.covering, self.form) = (own, covering, form)
        let outer = HeldLeases.current.awaiting
        awaiting = outer.isEmpty && covering.isEmpty ? own : outer + covering.filter { !$0.isAmong(outer) } + own
    }

    private var all: LeaseGroup { LeaseGroup(leases: covering.isEmpty ? own : covering + own) }

    /// Runs `work` in a task of its own, so that a loss can cancel it but not the caller.
    @inline(__always)
    func runInTask<Result: Sendable>(
        _ work: sending @escaping @isolated(any) () async throws -> Result
    ) async throws -> Result {
        for lease in own { lease.beginBody(form) }
        let task = start(work)
        for lease in own { lease.record.onBodyCancellation { task.cancel() } }
        let observations = covering.isEmpty ? [] : observeCovering { task.cancel() }
        defer { for observation in observations { observation.cancel() } }
        let value: Result
        do {
            value = try await withTaskCancellationHandler {
                try await task.value
            } onCancel: {
                task.cancel()
            }
        } catch {
            throw await release(after: error)
        }
        if let loss = await release() { throw loss }
        return value
    }

    private func observeCovering(_ cancel: @escaping @Sendable () -> Void) -> [LossObservation] {
        covering.flatMap { lease in [lease.onLoss { _ in cancel() }, lease.onResignation(cancel)] }
    }

    /// The task does not begin on the caller's thread: until the body first suspended, neither a loss nor the caller
    /// could cancel it.
    private func start<Result: Sendable>(
        _ work: sending @escaping @isolated(any) () async throws -> Result
    ) -> Task<Result, any Error> {
        // Even a preference of `nil` makes each suspension of a task slower.
        guard let executor = (covering.first ?? own.first)?.keeper.bodyExecutor else { return Task(operation: work) }
        return Task(executorPreference: executor, operation: work)
    }

    /// Runs `work` in the caller's task and on its actor. A loss does not cancel it.
    func runInCurrentTask<Result>(_ work: () async throws -> Result) async throws -> Result {
        for lease in own { lease.beginBody(form) }
        let value: Result
        do {
            value = try await runInContext(work)
        } catch {
            throw await release(after: error)
        }
        if let loss = await release() { throw loss }
        return value
    }

    /// Runs `work` with the task-local values of a body: its leases, and the span of the innermost one.
    @inline(__always)
    func runInContext<Result>(
        isolation: isolated (any Actor)? = #isolation,
        _ work: () async throws -> Result
    ) async throws -> Result {
        // A new task may have waited long for a thread.
        if let loss = all.lossError { throw loss }
        let task = BodyTask()
        defer { task.end() }
        // The closure of `withValue` leaves the actor unless it captures the isolation.
        return try await HeldLeases.$current.withValue(HeldLeases.current.adding(own, in: task, awaiting: awaiting)) {
            _ = isolation
            guard let span = own.last?.record.span else { return try await work() }
            return try await ServiceContext.$current.withValue(span.context) {
                _ = isolation
                return try await work()
            }
        }
    }

    /// Ends the body, and so releases the leases that no other body runs under.
    ///
    /// - Returns: The loss of a lease on which the body relied.
    @inline(__always)
    private func release() async -> LockError? {
        if own.count == 1, covering.isEmpty { return await own[0].endBody().finish() }
        return await all.endBody()
    }

    /// Ends a body that has thrown.
    ///
    /// - Returns: The body's own error. Only a cancellation that a loss or a release has caused is reported as that.
    private func release(after error: any Error) async -> any Error {
        let loss = await release()
        guard error is CancellationError, !Task.isCancelled else { return error }
        if let loss { return loss }
        guard let released = all.leases.first(where: \.record.hasResigned) else { return error }
        return LockError.released(released.name)
    }
}

extension LeaseKeeper {
    /// A new task inherits no executor. A body runs on the store's only if the service allows that, and its caller runs
    /// there.
    fileprivate var bodyExecutor: (any TaskExecutor)? {
        guard configuration.allowsBodiesOnEventLoop, let executor = store.executor,
            withUnsafeCurrentTask(body: { $0?.unownedTaskExecutor }) == executor.asUnownedTaskExecutor()
        else { return configuration.taskExecutor }
        return executor
    }
}
