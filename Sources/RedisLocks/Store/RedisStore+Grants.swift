package import DistributedLocks
package import NetworkSupport

// When work may begin under a grant: after the server's pause (`RestartGuard`), while a majority names the server as a
// primary (`MajorityWatch`), and once the required replicas have it (`Replication`).

extension RedisStore: GrantConfirming {
    package func accepted(_ grant: ServerGrant, of record: ClaimRecord) -> ServerGrant? {
        let slot = calls.slot(of: record)
        guard replication == nil, let server = calls.restartGuard(of: slot)?.trustedServer(of: grant) else {
            return nil
        }
        guard let majority else { return grant }
        var grant = grant
        grant.limit = majority.limit(ofGrantAt: server)
        return grant.limit == nil ? nil : grant
    }

    /// Waits for replicas or a majority at most as long as for a server that cannot be reached.
    package func confirm(_ grant: ServerGrant, of record: ClaimRecord, since start: LeaseClock.Instant) async throws
        -> ServerGrant?
    {
        do {
            return try await confirm(grant, of: record, arrival: start)
        } catch let error where error is UnconfirmedWrite || error is MissingMajority {
            guard clock.now >= start.advanced(by: configuration.connectWait) else { throw error }
            // The lock must not stay with a client that cannot use it.
            guard error is MissingMajority else { throw translate(error, of: record) }
            throw LockError.storeFailed(store: label, reason: MissingMajority.reason)
        }
    }

    private func confirm(_ first: ServerGrant, of record: ClaimRecord, arrival: LeaseClock.Instant) async throws
        -> ServerGrant?
    {
        guard var (grant, server) = try await trusted(first, of: record, renews: replication != nil) else { return nil }
        guard let majority else { return grant }
        // The wait for the poll can use up a short lease, which is then renewed.
        for isLast in [false, true] {
            guard let primary = server else { break }
            grant.limit = try await majority.limit(
                ofGrantAt: primary,
                of: calls.slot(of: record),
                arrival: max(arrival, grant.confirmed),
                by: max(record.effort.replyDeadline(at: clock.now), clock.now.advanced(by: AcquireEffort.grace))
            )
            guard !isLast, isAging(grant, of: record) else { break }
            guard let renewed = try await trusted(grant, of: record, renews: true) else { return nil }
            (grant, server) = renewed
        }
        return grant
    }

    private func isAging(_ grant: ServerGrant, of record: ClaimRecord) -> Bool {
        grant.confirmed.advanced(by: queue.reliance(on: record) * 4 / 5) <= clock.now
    }

    /// Waits until the server has confirmed a claim outside a pause. The claim keeps the lock meanwhile, and so its turn.
    ///
    /// - Returns: The grant, and its server if there is a restart grace; `nil` if the claim is gone.
    private func trusted(_ first: ServerGrant, of record: ClaimRecord, renews: Bool) async throws
        -> (grant: ServerGrant, server: ServerName?)?
    {
        let slot = calls.slot(of: record)
        var (grant, needsRenewal) = (first, renews || isAging(first, of: record))
        while true {
            if needsRenewal {
                let reply = try await renewed([ServerLease(record, calls)])
                guard reply.value.allSatisfy(\.isHeld) else { return nil }
                grant = ServerGrant(token: grant.token, confirmed: reply.sent, isUncontended: grant.isUncontended)
            }
            let deadline = calls.standardDeadline
            guard let restartGuard = try await calls.settledGuard(of: slot, countingEvictions: true, until: deadline)
            else {
                return (grant, nil)
            }
            grant.isChecked = true
            if let server = restartGuard.trustedServer(of: grant) { return (grant, server) }
            if let pause = try awaitablePause(of: restartGuard, record) {
                try await queue.sleep(for: min(pause.remaining, queue.reliance(on: record) / 3), record)
            }
            needsRenewal = true
        }
    }

    /// Has the server checked before a request for a lock. A waiter then queues even in a pause; a try waits for its end.
    ///
    /// - Returns: The deadline of the request.
    @inline(never)
    func prepareToAsk(_ record: ClaimRecord, until deadline: LeaseClock.Instant) async throws -> LeaseClock.Instant {
        var deadline = deadline
        let restartGuard = try await calls.settledGuard(of: calls.slot(of: record), until: deadline)
        if let pause = try restartGuard.flatMap({ try awaitablePause(of: $0, record) }), !record.mayWait {
            try await queue.sleep(for: pause.remaining, record)
            deadline = calls.standardDeadline
        }
        // Closing may have sent its releases meanwhile.
        guard !queue.isClosed else { throw RequestFailure.closed }
        return deadline
    }

    /// Throws instead of a conflict, if a pause has begun while the request waited.
    func checkNoPause(of name: LockName) throws {
        let slot = slot(of: name)
        if let pause = calls.restartGuard(of: slot)?.pause { throw translate(PauseRefusal(pause: pause), in: slot) }
    }

    /// The present pause, if the claim can wait for its end.
    ///
    /// - Throws: ``PauseRefusal`` if it cannot.
    private func awaitablePause(of restartGuard: RestartGuard, _ record: ClaimRecord) throws -> GrantPause? {
        guard let pause = restartGuard.pause else { return nil }
        try queue.checkEnd(of: pause, for: record)
        restartGuard.announce(pause)
        return pause
    }
}
