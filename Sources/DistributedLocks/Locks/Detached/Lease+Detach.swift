extension Lease {
    /// Leaves the lock held without this process, for the time to live of the lease (``LockOptions/ttl``), counted from
    /// now.
    ///
    /// This lease counts as released afterwards, though the lock is not free. `holdAtLeast` and `holdAtMost` do not
    /// apply to the detached lease.
    ///
    /// - Returns: The lease, to be renewed and released from any process.
    /// - Throws: ``LockError/unsupported(store:feature:)`` if locks of this store end with their process or session;
    ///   ``LockError/invalid(_:)`` in the body of a pool, and while a re-entrant body runs under the lease. The lease
    ///   stays as it is then. ``LockError/lost(_:_:)`` or ``LockError/released(_:)`` if the lease has ended already.
    ///   After any other error, and after a cancellation, the lock has been released; in a body it is released when
    ///   that returns.
    public func detach() async throws -> DetachedLease {
        try await LeaseGroup(leases: [self]).detach()[0]
    }

    /// Leaves the lock held without this process for `ttl`; see ``detach()``.
    ///
    /// Prefer this to a long ``LockOptions/ttl``: a process that dies while it waits then blocks others only for an
    /// ordinary lease.
    ///
    /// - Throws: As ``detach()``; ``LockError/invalid(_:)`` for a time that the store does not take, and the lease
    ///   stays as it is.
    public func detach(ttl: Duration) async throws -> DetachedLease {
        try await LeaseGroup(leases: [self]).detach(ttl: ttl)[0]
    }
}

extension LeaseKeeper {
    /// Throws if the store has no leases without a process, or none of this length.
    func checkDetaching(ttl: Duration? = nil) throws(LockError) {
        guard store.capabilities.detachesLeases else {
            throw .unsupported(
                store: store.label,
                feature: "leases without a process: use Redis, PostgreSQL or Kubernetes for those"
            )
        }
        if let ttl { try check(ttl: ttl) }
    }

    /// Stops renewing a lease. The caller has to end its record.
    func beginDetaching(_ record: LeaseRecord) throws(LockError) {
        let change = handle(record) { machine, now in machine.detach(at: now) }
        if let reason = change.state.lossReason { throw .lost(record.name, reason) }
        // A re-entrant body has joined since the check.
        if change.state.isValid, let refusal = BodyForm.nested.error(of: .detach, on: record.name) { throw refusal }
        // Another call has released or detached the lease before.
        guard change.effects.contains(.announce) else { throw .released(record.name) }
    }

    /// Restarts the time to live of a lease that is being detached.
    func restart(_ record: LeaseRecord, ttl: Duration) async throws -> Grant.Validity {
        let ends = [outages.requestLimit.deadline, record.end].compactMap(\.self)
        // A renewal or a change of the mode that arrives later would restore the former time to live.
        if ttl != record.ttl {
            try await record.renewals?.idle.value()
            try await record.beginModeChange()
            record.endModeChange()
        }
        switch await renew(RenewalRequest(claim: record.claim, ttl: ttl), ends.min().map(WaitLimit.until) ?? .none) {
        case .confirmed(let validity): return validity
        case .refused(let refusal):
            let reason = isClosed ? .closed : refusal
            ended(record, .alreadyLost(reason))
            throw LockError.lost(record.name, reason)
        case .unknown(let error): throw Task.isCancelled ? CancellationError() : error
        }
    }

    /// Releases a lease whose detach has failed, also in a cancelled task. That of a body is released when it returns.
    func abortDetaching(_ record: LeaseRecord, ttl: Duration) async {
        guard record.result == nil else { return }
        var isLeftToBody = false
        handle(record) { machine, _ in
            isLeftToBody = machine.detachFailed()
            return []
        }
        guard !isLeftToBody else { return }
        if record.isBorrowed {
            store.detach(record.claim)
        } else {
            await withdraw(record.claim, ttl: max(ttl, record.ttl), until: cleanupDeadline)
        }
        ended(record, .released)
    }

    /// Renews a lease that no process keeps afterwards, and retries during an outage.
    func renew(_ request: RenewalRequest, _ limit: WaitLimit) async -> Renewal {
        var request = request
        request.isDurable = true
        let noAnswer = LockError.unreachable(store: store.label, reason: "no answer")
        do {
            return try await outages.retrying(request.claim.name, limit) { _ in
                let answer = await store.renew([request]).first ?? .unknown(noAnswer)
                if case .unknown(let error) = answer { throw error }
                return answer
            }
        } catch {
            return .unknown(error as? LockError ?? noAnswer)
        }
    }
}
