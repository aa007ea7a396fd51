extension MemoryStore {
    /// Grants, queues or refuses a request.
    func enqueue(_ request: LockRequest) throws -> Answer {
        let (answer, signals) = try change(request.claim.name) { record, step -> (Answer, [ContentionSignal]) in
            let answer = try self.enqueue(request, &record, &step)
            // Later holders are informed when they are granted the name.
            guard case .waiting = answer, record.queue.control.waiters == 1 else { return (answer, []) }
            let holders = try record.queue.marks(in: record.queue.holderPositions)
            return (answer, holders.compactMap { step.state.claims[$1.owner]?.signals?.contention })
        }
        for signal in signals { signal.raise() }
        return answer
    }

    private func enqueue(_ request: LockRequest, _ record: inout QueueRecord, _ step: inout QueueStep) throws -> Answer
    {
        let now = step.now
        guard !step.state.claims.isClosed else { throw LockError.closed(store: label) }
        let (claim, owner) = (request.claim, request.claim.owner)
        switch step.state.claims[owner]?.state {
        case .held(let token, let signals):
            return .granted(signals.grant(claim, token, validity(ttl: request.ttl, now: now)))
        case .waiting(let slot):
            return .waiting(slot, try record.queue.contention(of: owner, step.place(of: claim), step.context))
        case .pending, nil: break
        }
        let tag = Tag(ttl: request.ttl, arrival: now, waitingSince: request.holder.waitingSince)
        let entry = QueueEntry(owner: owner, mode: claim.mode, holder: request.holder, tag: tag)
        let mayWait = request.waitLimit != .none
        switch try record.queue.request(entry, mayWait: mayWait, step.context, &step.news) {
        case .granted(let token, let place):
            return .granted(hold(claim, token, at: place, ttl: request.ttl, &record, &step))
        case .refused(let ahead):
            return .refused(try record.queue.contention(ahead: ahead))
        case .queued(let place, var ahead):
            let slot = WaitSlot<Grant>()
            step.state.claims.enter(claim, at: place, .waiting(slot))
            if request.requester.goesNext {
                ahead = try record.queue.moveLastWaiterAhead()
                try record.queue.promote(step.context, &step.news)
            }
            return .waiting(slot, try record.queue.contention(ahead: ahead))
        }
    }

    /// Suspends until the queued `request` is granted, or its wait has ended without a grant.
    func wait(in slot: WaitSlot<Grant>, _ request: LockRequest) async throws -> Acquisition {
        let ticket = request.waitLimit.deadline.map { timers.schedule(.deadline(request.claim), at: $0) }
        defer { timers.cancel(ticket) }
        switch try await request.interruption.value(of: slot) {
        case .granted(let grant): return .granted(grant)
        case .again: return try await acquire(request)
        case .outOfTime(let contention): return .unavailable(contention)
        case .failed(let error): throw error
        }
    }

    func reached(_ due: [Timer]) {
        var claims: [LockName: [LockClaim]] = [:]
        for timer in due {
            switch timer {
            case .deadline(let claim): claims[claim.name, default: []].append(claim)
            case .expiry(let name): claims[name, default: []] += []
            }
        }
        for (name, claims) in claims { expire(claims, of: name) }
    }

    /// Removes waiters whose wait limit has passed, all of one name at once, and reports the holders to them.
    private func expire(_ claims: [LockClaim], of name: LockName) {
        let ends = try? change(name) { record, step -> [(WaitSlot<Grant>, Contention)] in
            let contention = try record.queue.contention(ahead: nil)
            let places = claims.map { (owner: $0.owner, hint: step.place(of: $0)) }
            let expiries = try record.queue.expire(places, step.context, &step.news)
            return zip(claims, expiries).compactMap { claim, expiry -> (WaitSlot<Grant>, Contention)? in
                guard case .removed(let ahead) = expiry,
                    let slot = step.state.claims.remove(claim.owner)?.wait
                else { return nil }
                return (slot, Contention(holders: contention.holders, ahead: ahead))
            }
        }
        for (slot, contention) in ends ?? [] { slot.open(.outOfTime(contention)) }
    }
}
