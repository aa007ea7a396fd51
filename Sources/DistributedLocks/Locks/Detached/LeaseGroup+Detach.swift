import Synchronization

extension LeaseGroup {
    /// Leaves all locks held without this process, or none; see ``Lease/detach()``.
    ///
    /// - Returns: The leases, in the order of ``leases``.
    /// - Throws: ``LockError/unsupported(store:feature:)`` or ``LockError/invalid(_:)``; the leases stay as they are.
    ///   After any other error of ``Lease/detach()`` all locks have been released; in a body they are released when
    ///   that returns.
    public func detach() async throws -> [DetachedLease] { try await detach(for: nil) }

    /// Leaves all locks held without this process for `ttl`, or none; see ``detach()`` and ``Lease/detach(ttl:)``.
    public func detach(ttl: Duration) async throws -> [DetachedLease] { try await detach(for: ttl) }

    private func detach(for ttl: Duration?) async throws -> [DetachedLease] {
        for lease in leases {
            try lease.keeper.checkDetaching(ttl: ttl)
            let call: BodyForm.Call = ttl == nil || ttl == lease.record.ttl ? .detach : .detachWithNewTTL
            if lease.state.isValid, let refusal = lease.record.refusal(of: call) { throw refusal }
        }
        let begunCount = Atomic(0)
        do {
            // A lease that is being detached reports no loss here; its restart does.
            let validities = try await whileHeld {
                var validities: [Grant.Validity] = []
                for lease in leases {
                    try lease.keeper.beginDetaching(lease.record)
                    begunCount.add(1, ordering: .relaxed)
                    validities.append(try await lease.keeper.restart(lease.record, ttl: ttl ?? lease.record.ttl))
                }
                return validities
            }
            try Task.checkCancellation()
            // The first may have expired while the last waited for the store.
            for case (let lease, .until(let end)) in zip(leases, validities) where end <= lease.keeper.clock.now {
                throw LockError.lost(lease.name, .expired)
            }
            for part in leases.groups(by: { ObjectIdentifier($0.keeper) }) {
                try part[0].keeper.leaveInStore(part.map(\.record.claim))
            }
        } catch {
            let begun = begunCount.load(ordering: .relaxed)
            await LeaseGroup(leases: leases[begun...].filter { $0.state.isValid && !$0.record.hasBody }).release()
            for lease in leases[..<begun] {
                await lease.keeper.abortDetaching(lease.record, ttl: ttl ?? lease.record.ttl)
            }
            throw error
        }
        for lease in leases { lease.keeper.ended(lease.record, .released) }
        return leases.map(\.record).map { DetachedLease(claim: $0.claim, fencingToken: $0.token, ttl: ttl ?? $0.ttl) }
    }
}
