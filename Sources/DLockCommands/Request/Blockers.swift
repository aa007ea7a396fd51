import DistributedLocks

/// Picks from a lock's status the holders and waiters that keep a refused request from it, so that `--alert-after`
/// blames only those. Waiters are picked only for a pool: a set of resources, of which a request wants some.
struct Blockers {
    var holders: [LockStatus.Participant] = []
    var waiters: [LockStatus.Participant] = []

    /// `isRefused` says whether this is the name at which the request gave up. The request may not have tried its other
    /// names, so their holders count only if the lock would not admit it.
    init(of request: Request, in status: LockStatus, isRefused: Bool) {
        if request.pool.isGiven {
            find(for: request.pool, in: status)
        } else if isRefused || !Self.admits(request, status) {
            holders = status.holders
        }
    }

    /// Whether the request could join the current holders at once, as a reader or with a free permit.
    private static func admits(_ request: Request, _ status: LockStatus) -> Bool {
        guard status.waiters.isEmpty, !status.holders.contains(where: { $0.mode == .exclusive }) else { return false }
        if let permits = request.permits { return status.holders.count < permits }
        return request.shared && status.holders.allSatisfy { $0.mode == .shared }
    }

    private mutating func find(for pool: PoolArguments, in status: LockStatus) {
        let wanted = Set(pool.resources)
        // A waiter without a count is a "drain": it wants the whole pool, and no new holder is admitted meanwhile.
        let isDraining = status.waiters.contains { $0.wantedCount == nil }
        // A drain waits for all holders. A holder without a resource has the whole pool.
        holders = status.holders.filter { isDraining || $0.resource.map(wanted.contains) ?? true }

        // Waiters count only if the holders do not explain the refusal: a long queue that moves is no standstill.
        guard !isDraining, holders.allSatisfy({ $0.resource != nil }) else { return }
        guard wanted.count - holders.count >= pool.count ?? 1 else { return }
        waiters = status.waiters.filter { $0.wantedResources.map { !wanted.isDisjoint(with: $0) } ?? true }
    }
}
