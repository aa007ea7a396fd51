import DistributedLocks

/// One `acquire`, from its wait to its release.
struct ServedRequest {
    let id: Int64
    let acquire: ServeAcquireRequest
    /// `nil` for a group or a pool.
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
            let leases = try await locks.acquire(timeout: timeout, onQueued: { _, _ in turns.answered(turn) })
            turns.answered(turn)
            return leases
        } catch LockError.busy(let name, let contention) {
            turns.refused(turn)
            throw LockError.busy(name, contention)
        } catch LockError.timedOut(let name, _, let contention) where !turn.isImmediate {
            // The owner has waited for the turn too.
            throw LockError.timedOut(name, after: start.duration(to: session.service.clock.now), contention)
        }
    }

    private func grant(of leases: LeaseGroup) -> ServeEvent.Grant {
        let resources = acquire.request.pool.isGiven ? HeldResource.all(in: leases) : nil
        let fenced = resources?.map(\.lease) ?? acquire.request.names.compactMap { leases[$0] }
        return ServeEvent.Grant(of: fenced, resources: resources?.map(\.name))
    }
}
