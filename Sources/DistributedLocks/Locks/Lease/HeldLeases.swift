/// The leases under which the present task runs, innermost last. They show whether a nested acquire is re-entrant, or
/// waits for its own task.
struct HeldLeases: Sendable {
    @TaskLocal static var current = HeldLeases(leases: [])

    let leases: [Lease]
    /// The task that runs the innermost body. Its child tasks inherit this value, too.
    private var bodyTask: BodyTask?
    private var awaitingBodyTask: [Lease] = []

    init(leases: [Lease]) {
        self.leases = leases
    }

    /// The leases that certainly stay held until the present task goes on: it runs their body, or a nested one that
    /// their body awaits. Empty in any task that a body has started, since the body may return without it.
    var awaiting: [Lease] { bodyTask?.isCurrent == true ? awaitingBodyTask : [] }

    var isEmpty: Bool { leases.isEmpty }

    /// The leases that are still valid, innermost last.
    var valid: [Lease] { leases.filter(\.state.isValid) }

    var innermost: Lease? { leases.last { $0.state.isValid } }

    /// The value for a body that `task` runs. `awaiting` includes the new leases.
    func adding(_ new: [Lease], in task: BodyTask, awaiting: [Lease]) -> HeldLeases {
        var held = HeldLeases(leases: isEmpty ? new : leases.filter { $0.record.hasBody || $0.state.isValid } + new)
        (held.bodyTask, held.awaitingBodyTask) = (task, awaiting)
        return held
    }

    /// Wraps a request that the present task runs in another one, and awaits while it holds `new`. The request then
    /// counts as one of the present task.
    static func awaited<Value: Sendable>(
        holding new: [Lease] = [],
        _ request: @escaping @Sendable () async throws -> Value
    ) -> @Sendable () async throws -> Value {
        let awaiting = current.awaiting + new
        return {
            let task = BodyTask()
            defer { task.end() }
            return try await $current.withValue(current.adding(new, in: task, awaiting: awaiting)) {
                try await request()
            }
        }
    }

    /// Whether the task belongs to a body that still runs under a lease of this store.
    func hasBody(in usage: StoreUsage) -> Bool {
        leases.contains { $0.keeper.usage === usage && $0.record.hasBody }
    }
}
