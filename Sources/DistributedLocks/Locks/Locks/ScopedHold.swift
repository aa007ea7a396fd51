/// Leases, and the argument for the one body that is to run under them.
struct ScopedHold<Argument: Sendable> {
    private let leases: BodyLeases
    /// The lease, or the group of leases.
    private let argument: Argument

    init(leases: [Lease], argument: Argument, form: BodyForm = .owner, covering: [Lease] = []) {
        self.leases = BodyLeases(own: leases, covering: covering, form: form)
        self.argument = argument
    }

    /// Runs `body` in a task that a loss cancels. A body that is isolated to an actor moves there by itself.
    ///
    /// No form that returns the body's bare result declares it `@isolated(any)`. Under `try?` the compiler converts a
    /// body without a result to one that returns `Void?`, and then rejects that conversion as a data race.
    func run<Result: Sendable>(
        _ body: sending @escaping @concurrent (Argument) async throws -> Result
    ) async throws -> Result {
        try await leases.runInTask { [leases, argument, body] in
            try await leases.runInContext { try await body(argument) }
        }
    }

    /// Runs `body` in the caller's task and on its actor. A loss does not cancel it.
    func runInCurrentTask<Result>(_ body: (Argument) async throws -> Result) async throws -> Result {
        try await leases.runInCurrentTask { try await body(argument) }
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

    /// The same as the generic form, which would wrap each body in a further closure. Without the capture list,
    /// `body` would get a box.
    func run<Result: Sendable>(
        _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await leases.runInTask { [leases, argument, body] in
            try await leases.runInContext { try await body(argument) }
        }
    }
}
