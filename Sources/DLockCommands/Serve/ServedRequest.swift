import DistributedLocks

/// One `acquire` request of `dlock serve`, which holds locks for another process, its "owner".
struct ServedRequest {
    let id: Int64
    let acquire: ServeAcquireRequest
    /// The request's place among the owner's requests for the same name, which must reach the store in the order of the
    /// input. `nil` for several locks or a resource pool, which are not ordered.
    let turn: RequestTurns.Turn?
    /// When the request's line was read. The timeout counts from then.
    let start: LeaseClock.Instant
    let session: ServeSession

    /// Waits for the locks.
    func run() async throws -> RequestResult {
        let locks = try requestedLocks()
        guard let turn else { return granted(try await locks.acquire(timeout: acquire.request.timeout)) }
        let turns = session.turns
        var timeout = acquire.request.timeout
        if !turn.isImmediate { timeout = try await turns.wait(for: turn, timeout: timeout, since: start) }
        do {
            // The next request may be sent as soon as the store has queued, granted or refused this one.
            let leases = try await locks.acquire(
                timeout: timeout,
                turn: turn.inRun,
                onQueued: { _, _ in turns.answered(turn) }
            )
            turns.answered(turn)
            return granted(leases)
        } catch {
            throw failed(turn, with: error)
        }
    }

    // The next three are not inlined: their variables would be part of the async frame of each request.

    @inline(never)
    private func requestedLocks() throws -> RequestedLocks {
        let request = acquire.request
        try session.simulation?.checkNotBusy(request.names, timeout: request.timeout)
        return try RequestedLocks(request, in: session.service, ttl: request.ttl, label: request.label)
    }

    @inline(never)
    private func granted(_ leases: LeaseGroup) -> RequestResult {
        let hold = ServedHold(
            id: id,
            name: acquire.request.name,
            leases: leases,
            grant: grant(of: leases),
            holdAtMost: acquire.holdAtMost,
            session: session
        )
        return .granted(hold)
    }

    /// Returns the error for the owner.
    @inline(never)
    private func failed(_ turn: RequestTurns.Turn, with error: any Error) -> any Error {
        if case LockError.busy = error { session.turns.refused(turn) }
        guard case LockError.timedOut(let name, _, let contention) = error, !turn.isImmediate else { return error }
        // Report the whole wait, including that for the turn.
        return LockError.timedOut(name, after: start.duration(to: session.clock.now), contention)
    }

    /// The fencing tokens for the owner: one for each name in the order of the request, or one for each resource.
    private func grant(of leases: LeaseGroup) -> ServeEvent.Grant {
        if acquire.request.isForOneLock { return ServeEvent.Grant(of: leases.leases) }
        let resources = acquire.request.pool.isGiven ? HeldResource.all(in: leases) : nil
        let fenced = resources?.map(\.lease) ?? acquire.request.names.compactMap { leases[$0] }
        return ServeEvent.Grant(of: fenced, resources: resources?.map(\.name))
    }
}
