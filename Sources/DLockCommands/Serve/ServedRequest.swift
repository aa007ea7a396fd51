import DistributedLocks

/// One `acquire` request of `dlock serve`, which holds locks for another process, its "owner": waits for the locks,
/// reports them, and releases them when the owner's `release` cancels the task.
struct ServedRequest {
    let id: Int64
    let acquire: ServeAcquireRequest
    /// The request's place among the owner's requests for the same name, which must reach the store in the order of the
    /// input. `nil` for several locks or a resource pool, which are not ordered.
    let turn: RequestTurns.Turn?
    /// When the request's line was read. The timeout counts from then.
    let start: LeaseClock.Instant
    let session: ServeSession

    /// Waits and holds until the task is cancelled. Returns the event `ended`.
    func run() async throws -> ServeEvent {
        let leases = try await acquireInTurn()
        let name = acquire.request.name
        var hold = ServedHold(id: id, name: name, leases: leases, holdAtMost: acquire.holdAtMost, session: session)
        await hold.keep(reporting: grant(of: leases))
        return await hold.release()
    }

    private func acquireInTurn() async throws -> LeaseGroup {
        let request = acquire.request
        let locks = try RequestedLocks(request, in: session.service, ttl: request.ttl, label: request.label)
        guard let turn else { return try await locks.acquire(timeout: request.timeout) }
        let turns = session.turns
        let timeout = try await turns.wait(for: turn, timeout: request.timeout, since: start)
        do {
            // The next request may be sent as soon as the store has queued, granted or refused this one.
            let leases = try await locks.acquire(timeout: timeout, onQueued: { _, _ in turns.answered(turn) })
            turns.answered(turn)
            return leases
        } catch LockError.busy(let name, let contention) {
            turns.refused(turn)
            throw LockError.busy(name, contention)
        } catch LockError.timedOut(let name, _, let contention) where !turn.isImmediate {
            // Report the whole wait, including that for the turn.
            throw LockError.timedOut(name, after: start.duration(to: session.service.clock.now), contention)
        }
    }

    /// The fencing tokens for the owner: one for each name in the order of the request, or one for each resource.
    private func grant(of leases: LeaseGroup) -> ServeEvent.Grant {
        let resources = acquire.request.pool.isGiven ? HeldResource.all(in: leases) : nil
        let fenced = resources?.map(\.lease) ?? acquire.request.names.compactMap { leases[$0] }
        return ServeEvent.Grant(of: fenced, resources: resources?.map(\.name))
    }
}
