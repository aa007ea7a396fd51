// A request that *goes next* (`--next`) gets one particular resource of a pool ahead of the ordinary waiters. It queues
// for the resource's own lock. Ordinary waiters as a rule only try that lock, so they fail while it is queued there.
//
// The request also takes a ticket in the pool's queue. The ticket does not decide its turn, but shows it in a status.
//
// After two drains in a row, an ordinary waiter can still go first: behind a second drain it keeps its resource.

extension PoolRequest {
    /// Takes a ticket, waits for the resource's lock, adds the entry that shows the resource as held, and leaves the
    /// queue. After an error it withdraws all its claims.
    ///
    /// - Returns: The leases of the resource and its entry.
    /// - Throws: ``LockError/lost(_:_:)`` if the request has lost its ticket.
    func acquireNext() async throws -> LeaseGroup {
        try Task.checkCancellation()
        let resource = pool.list[0]
        let changes = StatusFollower(service, polls: .fixed(.zero))
        let ticketClaim = joinQueue(as: ticket, onChange: changes.waker)
        var pending = [ticketClaim]
        var leases = LeaseGroup(leases: [])
        do {
            try await ticketClaim.waitUntilQueued()
            _ = try ticketClaim.result?.get()
            let claim = PendingLease(
                try lock(of: resource),
                as: newOwner(),
                at: resourcePlace,
                remainingLimit,
                onChange: changes.waker
            )
            pending.append(claim)
            if let contention = try await claim.waitUntilQueued() { onQueued(contention) }
            let lease = try await wait(for: claim, keeping: ticketClaim, changes)

            // While a drain holds the whole pool, the request keeps its resource, and so stays ahead.
            let others = [ticketClaim.lease].compactMap(\.self)
            leases = try await addEntries(for: [resource: lease], holding: others, waitsForDrain: true)
            try await confirm(lease)
            await leaveQueue([ticketClaim])
            return leases
        } catch {
            evidence.failed(with: error)
            await PendingLease.withdraw(pending, and: leases.leases)
            throw error
        }
    }

    /// Waits for the resource's lock, and throws if the ticket fails or is lost meanwhile.
    private func wait(for claim: PendingLease, keeping ticketClaim: PendingLease, _ changes: StatusFollower)
        async throws -> Lease
    {
        while true {
            if let lease = try claim.result?.get() { return lease }
            if let first = try ticketClaim.result?.get() {
                if let loss = first.lossError { throw loss }
                await beforeWaiting?(LeaseGroup(leases: [first]))
            }
            try await changes.waitForChange()
        }
    }
}

extension LockService {
    /// Whether an ordinary waiter that has queued for a resource and got it must pass it on to a request that goes
    /// next. That is only needed on stores that cannot put such a request at the front of a queue.
    func isAwaitedByNext(_ resource: Lease) async -> Bool {
        if capabilities.supportsNext { return false }
        let waiters = try? await store.status(of: resource.name).waiters
        return waiters?.contains { $0.holder.decoded.goesNext } ?? false
    }
}
