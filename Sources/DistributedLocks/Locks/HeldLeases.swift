/// The leases under which the present task runs, innermost last. They show whether a nested acquire is re-entrant, or
/// waits for its own task.
struct HeldLeases: Sendable {
    @TaskLocal static var current = HeldLeases(leases: [])

    private let leases: [Lease]
    /// The task that runs the innermost body. Its child tasks inherit this value, too.
    private var bodyTask: BodyTask?
    private var awaitingBodyTask: [Lease] = []

    private init(leases: [Lease]) {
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

    /// The end of a lease of this task that keeps the name of `lock` until its body returns. A new request would wait
    /// for itself: a resigned lease is still renewed, and a session can outlive the deadline of its leases.
    func blockingEnd(_ lock: DistributedLock) -> LockError? {
        let keeper = lock.service.keeper
        let sameName = leases.filter { $0.keeper === keeper && $0.name == lock.name }
        let kept = sameName.filter { $0.record.result == nil && $0.record.hasBody }
        if kept.contains(where: \.record.hasResigned) { return .released(lock.name) }
        guard case .session = keeper.capabilities.lifetime else { return nil }
        return LeaseGroup(leases: kept).lossError
    }

    /// Begins a re-entrant body under the lease that covers `lock`; it has to end in ``Lease/endBody()``.
    func join(_ lock: DistributedLock) -> Lease? {
        guard let lease = covering(lock), lease.joinBody(in: lock.mode) else { return nil }
        return lease
    }

    /// The lease that covers a request for `lock`.
    private func covering(_ lock: DistributedLock) -> Lease? {
        live(lock).last { $0.mode == lock.mode || $0.mode == .exclusive }
    }

    /// Whether the leases of this task alone keep it from getting `lock`.
    func blocks(_ lock: DistributedLock) -> Bool {
        live(lock).contains { held in
            switch (held.mode, lock.mode) {
            case (.shared, .shared): false
            case (.permit(let limit), .permit): live(lock).count >= limit
            default: true
            }
        }
    }

    /// Refuses a wait without a timeout that can never end, since the lock awaits the present task.
    func checkWait(for lock: DistributedLock) throws(LockError) {
        guard blocks(lock) else { return }
        let own = HeldLeases(leases: awaiting)
        guard own.blocks(lock), let hold = own.hold(of: lock) else { return }
        throw .invalid("a wait for \"\(lock.name)\" would never end: \(hold)")
    }

    /// How the leases of this task have kept it from getting `lock`; `nil` if they have not. Two readers can block each
    /// other, too: a writer that is queued between them waits for the first.
    func haveBlocked(_ lock: DistributedLock) -> Contention.CallerHold? {
        blocks(lock) || lock.mode == .shared && live(lock).contains { $0.mode == .shared } ? hold(of: lock) : nil
    }

    /// How this task holds the name of `lock`, and why that does not let it in; `nil` if it does not hold the name.
    func hold(of lock: DistributedLock) -> Contention.CallerHold? {
        let modes = live(lock).map(\.mode)
        guard let innermost = modes.last else { return nil }
        if covering(lock) != nil { return lock.options.reentrant ? .unscoped : .notReentrant }
        let isReader = innermost == .shared && !hasResource(of: lock)
        return isReader && lock.mode == .exclusive ? .upgrade : .otherMode
    }

    /// Whether `lock` has the name of a pool that this task uses. Its shared claim there cannot be upgraded.
    private func hasResource(of lock: DistributedLock) -> Bool {
        leases.contains { $0.keeper === lock.service.keeper && PoolLayout(ofPart: $0.name)?.name == lock.name }
    }

    private func live(_ lock: DistributedLock) -> [Lease] {
        leases.filter { $0.keeper === lock.service.keeper && $0.name == lock.name && $0.state.isValid }
    }
}
