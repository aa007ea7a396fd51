extension Lease {
    /// Leaves the lock held without this process, for the time to live of the lease (``LockOptions/ttl``), counted from
    /// now.
    ///
    /// This lease counts as released afterwards, though the lock is not free. `holdAtLeast` and `holdAtMost` do not
    /// apply to the detached lease.
    ///
    /// - Returns: The lease, to be renewed and released from any process.
    /// - Throws: ``LockError/unsupported(store:feature:)`` if locks of this store end with their process or session;
    ///   the lease stays as it is. ``LockError/lost(_:_:)`` or ``LockError/released(_:)`` if the lease has ended
    ///   already. After any other error, and after a cancellation, the lock has been released.
    public func detach() async throws -> DetachedLease {
        try await keeper.detach(record)
        return DetachedLease(claim: record.claim, fencingToken: record.token, ttl: record.ttl)
    }
}

extension LeaseKeeper {
    /// Throws if the store has no leases without a process.
    func checkDetaching() throws(LockError) {
        guard !store.capabilities.detachesLeases else { return }
        throw .unsupported(
            store: store.label,
            feature: "leases without a process: its locks end with the client that holds them"
        )
    }

    /// Stops renewing a lease, and leaves its claim in the store.
    fileprivate func detach(_ record: LeaseRecord) async throws {
        try checkDetaching()
        let change = handle(record) { machine, now in machine.detach(at: now) }
        if let reason = change.state.lossReason { throw LockError.lost(record.name, reason) }
        // Another call has released or detached the lease before.
        guard change.effects.contains(.announce) else { throw LockError.released(record.name) }
        let ends = [outages.requestLimit.deadline, record.end].compactMap(\.self)
        let limit = ends.min().map(WaitLimit.until) ?? .none
        // The whole time to live begins now; the last renewal may have been some time ago.
        switch await renew(record.claim, ttl: record.ttl, limit) {
        case .confirmed where !Task.isCancelled:
            store.detach(record.claim)
            ended(record, .released)
        case .refused(let reason):
            ended(record, .alreadyLost(reason))
            throw LockError.lost(record.name, reason)
        case .confirmed:
            await giveBackDetached(record)
            throw CancellationError()
        case .unknown(let error):
            await giveBackDetached(record)
            throw Task.isCancelled ? CancellationError() : error
        }
    }

    private func giveBackDetached(_ record: LeaseRecord) async {
        if record.isBorrowed {
            store.detach(record.claim)
        } else {
            await giveBack(detached: record.claim, ttl: record.ttl)
        }
        ended(record, .released)
    }

    /// Releases a claim that no user has got as a detached lease, also in a cancelled task.
    func giveBack(detached claim: LockClaim, ttl: Duration) async {
        await withdraw(claim, ttl: ttl, until: clock.now.advanced(by: configuration.cleanupTimeout))
    }

    /// Renews one lease, and retries during an outage.
    func renew(_ claim: LockClaim, ttl: Duration, _ limit: WaitLimit) async -> Renewal {
        let noAnswer = LockError.unreachable(store: store.label, reason: "no answer")
        do {
            return try await outages.retrying(claim.name, limit) { _ in
                let answer = await store.renew([RenewalRequest(claim: claim, ttl: ttl)]).first ?? .unknown(noAnswer)
                if case .unknown(let error) = answer { throw error }
                return answer
            }
        } catch {
            return .unknown(error as? LockError ?? noAnswer)
        }
    }
}
