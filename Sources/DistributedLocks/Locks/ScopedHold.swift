import ServiceContextModule

/// Runs one body under leases. The body is cancelled when a lease is lost. Each lease is released when the last body
/// under it has returned, and not before.
struct ScopedHold<Argument: Sendable> {
    let leases: [Lease]
    /// The argument of the body: the lease, or the group of leases.
    let argument: Argument
    var form = BodyForm.owner
    /// The leases of an outer body that this re-entrant one has joined (``HeldLeases/join(_:)``).
    var covering: [Lease] = []

    /// A body that is isolated to an actor moves there by itself.
    ///
    /// No form that returns the body's bare result declares it `@isolated(any)`. Under `try?` the compiler converts a
    /// body without a result to one that returns `Void?`, and then rejects that conversion as a data race.
    func run<Result: Sendable>(
        _ body: sending @escaping @concurrent (Argument) async throws -> Result
    ) async throws -> Result {
        for lease in leases { lease.beginBody(form) }
        let held = HeldLeases.current.adding(leases)
        let (context, argument, all) = (context, argument, all)
        // A task of its own, so that a loss can cancel the body but not the caller. It does not begin on the caller's
        // thread: until the body first suspended, neither a loss nor the caller could cancel it.
        let work: @concurrent () async throws -> Result = {
            try await HeldLeases.$current.withValue(held) {
                // The task may have waited long for a thread.
                if let loss = all.lossError { throw loss }
                guard let context else { return try await body(argument) }
                return try await ServiceContext.$current.withValue(context) { try await body(argument) }
            }
        }
        // Even a preference of `nil` makes each suspension of a task slower.
        let task =
            if let executor = all.leases.first?.keeper.bodyExecutor {
                Task(executorPreference: executor, operation: work)
            } else {
                Task(operation: work)
            }
        // The observers end with the leases.
        for lease in leases {
            lease.record.observe(at: lease.keeper.clock.now) { if case .lost = $0 { task.cancel() } }
        }
        let observations = covering.isEmpty ? [] : LeaseGroup(leases: covering).onLoss { _, _ in task.cancel() }
        defer { for observation in observations { observation.cancel() } }
        return try await releasing {
            try await withTaskCancellationHandler {
                try await task.value
            } onCancel: {
                task.cancel()
            }
        }
    }

    /// Runs `body` in the caller's task and on its actor. A loss does not cancel it.
    func runInCurrentTask<Result>(_ body: (Argument) async throws -> Result) async throws -> Result {
        for lease in leases { lease.beginBody(form) }
        return try await releasing { try await runInContext(body) }
    }

    private func runInContext<Result>(
        _ body: (Argument) async throws -> Result,
        isolation: isolated (any Actor)? = #isolation
    ) async throws -> Result {
        // The closure of `withValue` leaves the actor unless it captures the isolation.
        try await HeldLeases.$current.withValue(HeldLeases.current.adding(leases)) {
            _ = isolation
            if let loss = all.lossError { throw loss }
            guard let context else { return try await body(argument) }
            return try await ServiceContext.$current.withValue(context) {
                _ = isolation
                return try await body(argument)
            }
        }
    }

    /// Runs `work`, and releases the leases. The body's own error is never hidden. A cancellation that a loss has
    /// caused is reported as the loss.
    @inline(always)
    private func releasing<Result>(_ work: () async throws -> Result) async throws -> Result {
        let value: Result
        do {
            value = try await work()
        } catch {
            guard let loss = await release(), error is CancellationError, !Task.isCancelled else { throw error }
            throw loss
        }
        if let loss = await release() { throw loss }
        return value
    }

    private var all: LeaseGroup { LeaseGroup(leases: covering.isEmpty ? leases : covering + leases) }

    /// The context of the innermost lock's span; `nil` without tracing.
    private var context: ServiceContext? { leases.last?.record.span?.context }

    /// Ends the body, and so releases the leases that no other body runs under.
    ///
    /// - Returns: The loss of a lease on which the body relied.
    @inline(always)
    private func release() async -> LockError? {
        if leases.count == 1, covering.isEmpty { return await leases[0].endBody().finish() }
        return await all.endBody()
    }
}

extension ScopedHold<Lease> {
    /// For one lease.
    init(_ lease: Lease, form: BodyForm = .owner) {
        self.init(leases: [lease], argument: lease, form: form)
    }

    /// For a re-entrant body under the lease of an outer one.
    init(covering lease: Lease) {
        self.init(leases: [], argument: lease, covering: [lease])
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
