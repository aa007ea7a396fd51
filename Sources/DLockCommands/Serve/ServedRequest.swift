import DistributedLocks
import Synchronization

/// One `acquire`, from its wait to its release: the shell around ``HoldMachine``.
struct ServedRequest {
    let id: Int64
    let acquire: AcquireRequest
    /// `nil` for a group or a pool.
    let turn: RequestTurns.Turn?
    /// When its line was read. The timeout counts from then.
    let start: LeaseClock.Instant
    let session: ServeSession

    /// Waits and holds until the task is cancelled. Returns the event `ended`.
    func run() async -> ServeEvent {
        let leases: LeaseGroup
        do {
            leases = try await acquireInTurn()
        } catch {
            return .ended(id: id, error is CancellationError ? nil : ServeFailure(error))
        }
        var loss = await hold(leases)
        let results = await leases.release()
        for case (let lease, .alreadyLost(let reason)) in zip(leases.leases, results) where loss == nil {
            loss = ServeFailure(loss: reason, message: lease.lossMessage(reason))
        }
        return .ended(id: id, loss, isPending: results.contains(.pending))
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

    /// Returns the loss, if there was one.
    private func hold(_ leases: LeaseGroup) async -> ServeFailure? {
        if let error = leases.handOut() { return ServeFailure(error) }
        let (wakes, waker) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        var nextWake = wakes.makeAsyncIterator()
        leases.onLoss { _, _ in waker.yield() }
        var machine = HoldMachine(holdAtMost: acquire.holdAtMost, at: session.service.clock.now)
        var loss: ServeFailure?
        var hasReportedRelease = false
        while !Task.isCancelled {
            switch update(&machine, leases) {
            case .reportHeld(let deadline):
                session.send(.held(id: id, grant(of: leases), deadline))
            case .reportRenewed(let deadline):
                session.send(.renewed(id: id, deadline))
            case .reportLost(let reason):
                let failure = failure(reason, of: leases)
                loss = failure
                session.send(.lost(id: id, failure))
            case .refuse(let reason):
                return failure(reason, of: leases)
            case .release:
                await leases.release()
            case nil:
                break
            }
            if loss != nil, !hasReportedRelease, leases.leases.allSatisfy({ !$0.state.isValid }) {
                hasReportedRelease = true
                session.send(.released(id: id))
            }
            let timer = machine.nextUpdate.map { session.timers.schedule(at: $0) { waker.yield() } }
            await nextWake.next(isolation: #isolation)
            session.timers.cancel(timer)
        }
        return loss
    }

    private func update(_ machine: inout HoldMachine, _ leases: LeaseGroup) -> HoldMachine.Effect? {
        let now = session.service.clock.now
        // Before the state: a lease that has just ended may have no end any more.
        let validUntil = leases.validUntil
        let owner = session.ownerClock.withLock { $0 }
        return machine.update(state: leases.state, validUntil: validUntil, owner: owner, at: now)
    }

    private func grant(of leases: LeaseGroup) -> ServeEvent.Grant {
        let resources = acquire.request.pool.isGiven ? HeldResource.all(in: leases) : nil
        let fenced = resources?.map(\.lease) ?? acquire.request.names.compactMap { leases[$0] }
        return ServeEvent.Grant(
            tokens: fenced.map(\.fencingToken),
            guardTokens: fenced.map(\.storeToken),
            resources: resources?.map(\.name)
        )
    }

    private func failure(_ reason: LossReason, of leases: LeaseGroup) -> ServeFailure {
        if reason == .heldTooLong, let limit = acquire.holdAtMost {
            let rule = "it may be held for at most \(limit.shortText)"
            let advice = "so the work has to end within \(HoldMachine.workTime(holdAtMost: limit).shortText)"
            return ServeFailure(loss: reason, message: "lost the lock \"\(acquire.request.name)\": \(rule), \(advice)")
        }
        let lease = leases.leases.first { !$0.state.isValid } ?? leases.leases.first { $0.state != .held }
        return ServeFailure(loss: reason, message: (lease ?? leases.leases[0]).lossMessage(reason))
    }
}
