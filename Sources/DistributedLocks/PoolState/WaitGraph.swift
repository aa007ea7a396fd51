/// Finds deadlocks that involve pools, where a waiter needs only some of the holders to leave.
///
/// It assumes that every holder ends unless it has a nested request, and serves all waiters that can then be served.
/// The rest would wait forever.
struct WaitGraph {
    typealias Waiter = (name: LockName, claim: LockStatus.Participant)

    /// The requested name first, then the other names that the task holds, as users see them.
    let locks: [LockStatus]
    /// The owner of the task's request.
    let request: OwnerID
    /// Its list. If that is too long to publish, it stands for all such lists in its pool.
    let list: [ResourceName]?
    /// The owners of all claims around the request.
    let holds: Set<OwnerID>

    /// The waiters of a deadlock in which the task takes part; empty without one.
    var deadlocked: [Waiter] {
        let stuck = stuck(holding: true)
        guard stuck.contains(where: { $0.claim.owner == request }) else { return [] }
        // It may only be queued behind a deadlock of others.
        let isInvolved =
            locks[0].holders.contains(where: isOwn)
            || !self.stuck(holding: false).contains { $0.claim.owner == request }
        return isInvolved ? stuck : []
    }

    /// Whether a waiter holds one of the names.
    func isNested(_ waiter: Waiter) -> Bool {
        waiter.claim.owner == request || waiter.claim.isInside(Set(locks.flatMap(\.holders).compactMap(\.owner?.low)))
    }

    private func isOwn(_ holder: LockStatus.Participant) -> Bool { holder.owner.map(holds.contains) ?? false }

    private func stuck(holding: Bool) -> [Waiter] {
        var waiters = locks.map(\.waiters)
        let list = waiters[0].contains { $0.owner == request && $0.wantedResources == nil } ? list : nil
        while true {
            let owners = waiters.joined().compactMap(\.owner)
            let (outers, keepsOwn) = (
                Set(owners.filter { $0 != request }.map(\.high)), holding && owners.contains(request)
            )
            let rest = locks.indices.map { index in
                let holders = locks[index].holders
                let nested = holders.filter {
                    keepsOwn && isOwn($0) || $0.owner.map { outers.contains($0.low) } == true
                }
                // The resources of one request have the same upper half.
                let jobs = Set(nested.filter { $0.resource != nil }.compactMap(\.owner?.high))
                let staying = nested + holders.filter { $0.resource != nil && $0.isInside(jobs) }
                return Self.unserved(waiters[index], beside: staying, unknownList: index == 0 ? list : nil)
            }
            guard rest.map(\.count) != waiters.map(\.count) else {
                return zip(locks, rest).flatMap { lock, claims in claims.map { (lock.name, $0) } }
            }
            waiters = rest
        }
    }

    private static func unserved(
        _ waiters: [LockStatus.Participant],
        beside holders: [LockStatus.Participant],
        unknownList: [ResourceName]?
    ) -> [LockStatus.Participant] {
        let taken = Set(holders.compactMap(\.resource).map { ResourceName($0.utf8) })
        var (isBarred, earlier) = (holders.contains { $0.mode == .exclusive }, [PoolTicket]())
        return waiters.filter { waiter in
            guard let count = waiter.wantedCount else {
                if waiter.mode == .exclusive, !holders.isEmpty { isBarred = true }
                return isBarred
            }
            let published = waiter.wantedResources?.map { ResourceName($0.utf8) }
            guard !isBarred, let list = published ?? unknownList, count <= list.count else { return isBarred }
            guard PoolSchedule(earlier: earlier, taken: taken).available(of: list).count < count else { return false }
            if earlier.last.map({ $0.list != published }) ?? true {
                earlier.append(PoolTicket(count: count, list: published))
            }
            return true
        }
    }
}
