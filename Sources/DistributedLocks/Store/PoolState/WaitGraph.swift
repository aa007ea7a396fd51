/// Finds deadlocks that involve resource pools, from a snapshot of the locks that one task holds and requests.
///
/// A waiter of a pool needs only some holders to leave, so a cycle of waits does not prove a deadlock. This type
/// simulates the best case instead: every holder finishes unless it has a nested request that still waits, and every
/// waiter that can then be served is removed. The waiters that remain when nothing changes any more would wait forever.
///
/// Owner IDs show the nesting: the upper half of a nested request's ID is the lower half of the claim around it.
/// So a deadlock of two nested requests is not found if another lock is nested between them.
///
/// A job that runs `dlock acquire` for the resource that it holds is such a nested request: it waits for the job.
struct WaitGraph {
    typealias Waiter = (name: LockName, claim: LockStatus.Participant)

    /// The status for users of the requested name, followed by those of the other names that the task holds.
    let locks: [LockStatus]
    /// The owner of the task's request.
    let request: OwnerID
    /// The request's list of resources. If it is too long to publish, all unpublished lists in its pool are assumed to
    /// equal it.
    let list: [ResourceName]?
    /// The owners of all claims that the task holds around the request.
    let holds: Set<OwnerID>

    /// The waiters of a deadlock in which the task takes part; empty without one.
    var deadlocked: [Waiter] {
        let stuck = stuck(holding: true)
        guard stuck.contains(where: { $0.claim.owner == request }) else { return [] }
        // The request may only be queued behind a deadlock of others. The task takes part if it holds the requested
        // name itself, or if releasing its locks would let the request be served.
        let isInvolved =
            locks[0].holders.contains(where: isOwn)
            || !self.stuck(holding: false).contains { $0.claim.owner == request }
        return isInvolved ? stuck : []
    }

    /// Whether a waiter is the task's request, or is nested in a holder of one of the locks.
    func isNested(_ waiter: Waiter) -> Bool {
        waiter.claim.owner == request || waiter.claim.isInside(Set(locks.flatMap(\.holders).compactMap(\.owner?.low)))
    }

    private func isOwn(_ holder: LockStatus.Participant) -> Bool { holder.owner.map(holds.contains) ?? false }

    /// Runs the simulation, and returns the waiters that are never served. With `holding`, the task keeps its locks
    /// while its request waits; without, it is assumed to release them.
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
                // A job that stays keeps all its resources, whose owner IDs have the same upper half.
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

    /// The waiters of one lock or pool that cannot be served while `holders` stay.
    private static func unserved(
        _ waiters: [LockStatus.Participant],
        beside holders: [LockStatus.Participant],
        unknownList: [ResourceName]?
    ) -> [LockStatus.Participant] {
        let taken = Set(holders.compactMap(\.resource).map { ResourceName($0.utf8) })
        // An exclusive holder bars all waiters, and a blocked exclusive waiter bars those behind it.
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
