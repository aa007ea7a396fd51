/// A request that goes next queues for the lock of its resource, while ordinary waiters only try that lock. Its ticket
/// does not decide its turn, but shows it in a status.
extension PoolRequest {
    /// - Returns: The leases of the resource and its entry.
    /// - Throws: ``LockError/lost(_:_:)`` if it has lost its ticket.
    func waitAhead() async throws -> LeaseGroup {
        try Task.checkCancellation()
        let resource = pool.list[0]
        let changes = StatusFollower(service, polls: .fixed(.zero))
        let turn = joinQueue(as: ticket, onChange: changes.waker)
        var pending = [turn]
        var leases = LeaseGroup(leases: [])
        do {
            try await turn.place()
            _ = try turn.result?.get()
            let claim = PendingLease(
                try lock(of: resource),
                as: newOwner(),
                at: resourcePlace,
                rest,
                onChange: changes.waker
            )
            pending.append(claim)
            if let contention = try await claim.place() { onQueued(contention) }
            let lease = try await wait(for: claim, keeping: turn, changes)

            // Behind a drain it keeps the resource, and so stays ahead.
            let others = [turn.lease].compactMap(\.self)
            leases = try await enter([resource: lease], holding: others, waitsForDrain: true)
            try await confirm(lease)
            await leaveQueue([turn])
            return leases
        } catch {
            evidence.failed(with: error)
            await PendingLease.withdraw(pending, and: leases.leases)
            throw error
        }
    }

    private func wait(for claim: PendingLease, keeping turn: PendingLease, _ changes: StatusFollower) async throws
        -> Lease
    {
        while true {
            if let lease = try claim.result?.get() { return lease }
            if let first = try turn.result?.get() {
                if let loss = first.lossError { throw loss }
                await beforeWaiting?(LeaseGroup(leases: [first]))
            }
            try await changes.waitForChange()
        }
    }
}

extension LockService {
    /// Whether an ordinary waiter that has queued for a resource has to pass it on, since the store has put a request
    /// that goes next behind it.
    func isAwaitedByNext(_ resource: Lease) async -> Bool {
        if capabilities.supportsNext { return false }
        let waiters = try? await store.status(of: resource.name).waiters
        return waiters?.contains { $0.holder.decoded.goesNext } ?? false
    }
}
