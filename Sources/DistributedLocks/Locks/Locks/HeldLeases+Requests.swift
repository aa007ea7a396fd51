// What the leases of the present task mean for a further request of it.

extension HeldLeases {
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
