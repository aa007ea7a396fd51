// The changes of a session in the critical sections of lock files.

extension FileSession {
    /// Requests several claims on one name.
    ///
    /// - Returns: The answers, in the same order.
    func enter(_ arrivals: [WorkQueue.Arrival], of name: LockName) throws(LockError) -> Section<
        [Result<RequestAnswer, LockError>]
    > {
        try attempt(name, creating: true) {
            queue,
            step throws(LockError) -> [Result<RequestAnswer, LockError>] in
            var answers: [Result<RequestAnswer, LockError>] = []
            // Entries that a repeated request has left under another session.
            let returning = Set(arrivals.filter(\.isRetry).map(\.request.claim.owner))
            if !returning.isEmpty {
                try queue.removeAll(step.context, &step.news) {
                    returning.contains($0.owner) && $0.tag.session != id
                }
            }
            for arrival in arrivals {
                do throws(LockError) {
                    answers.append(.success(try enter(arrival, &queue, &step)))
                } catch {
                    guard case .invalid = error else { throw error }
                    answers.append(.failure(error))
                }
            }
            return answers
        }
    }

    private func enter(
        _ arrival: WorkQueue.Arrival,
        _ queue: inout FileQueue,
        _ step: inout QueueStep
    ) throws(LockError) -> RequestAnswer {
        let (request, claim) = (arrival.request, arrival.request.claim)
        if let answer = registry.repeated(by: claim.owner, in: arrival.slot) {
            guard case .waiting(let slot, _) = answer else { return answer }
            return .waiting(slot, try queue.contention(of: claim.owner, registry.place(of: claim.owner), step.context))
        }
        let entry = QueueEntry(owner: claim.owner, mode: claim.mode, holder: request.holder, tag: SessionTag(id))
        let lastToken = queue.control.lastToken
        switch try queue.request(entry, mayWait: request.waitLimit != .none, step.context, &step.news) {
        case .granted(let token, let place):
            return .granted(try registry.hold(claim, token: token, at: .init(file: step.file, inQueue: place)))
        case .queued(let place, let ahead):
            let contention = try queue.contention(ahead: ahead)
            let wait = SessionRegistry.Wait(slots: [arrival.slot], lastToken: lastToken)
            try registry.wait(for: claim, wait, at: .init(file: step.file, inQueue: place))
            try watch(claim.owner, at: place.position, &queue, &step)
            return .waiting(arrival.slot, contention)
        case .refused(let ahead):
            return .refused(try queue.contention(ahead: ahead))
        }
    }

    /// Removes a claim, and hands on its lock; `isHeld` if it is known to be held.
    func remove(_ claim: LockClaim, isHeld: Bool) throws(LockError) -> Section<QueueRemoval> {
        try attempt(claim.name, creating: false, checksPlace: !isHeld) { queue, step throws(LockError) in
            let removal = try queue.remove(claim.owner, registry.place(of: claim.owner), step.context, &step.news)
            registry.forget(claim.owner)
            return removal
        }
    }

    /// Removes several waiting claims, expired and withdrawn ones.
    func remove(_ departures: [WorkQueue.Departure], of name: LockName) throws(LockError) -> Section<Void> {
        try attempt(name, creating: false) { queue, step throws(LockError) -> Void in
            let expired = departures.filter { $0.answer == nil && registry.isWaiting($0.claim.owner) }
            let contention = try queue.contention(ahead: nil)
            let claims = expired.map { (owner: $0.claim.owner, hint: registry.place(of: $0.claim.owner)) }
            for (departure, expiry) in zip(expired, try queue.expire(claims, step.context, &step.news)) {
                var contention = contention
                switch expiry {
                case .granted(let token): registry.grant(departure.claim.owner, token)
                case .removed(let ahead):
                    contention.ahead = ahead
                    registry.endWait(departure.claim.owner, .outOfTime(contention))
                case .absent: registry.endWait(departure.claim.owner, .outOfTime(contention))
                }
            }
            let withdrawn = departures.filter { $0.answer != nil }
            let leaving = withdrawn.map { (owner: $0.claim.owner, hint: registry.place(of: $0.claim.owner)) }
            for (departure, removal) in zip(withdrawn, try queue.remove(leaving, step.context, &step.news)) {
                registry.forget(departure.claim.owner)
                departure.answer?.open(.success(removal == .absent ? .notFound : .removed))
            }
        }
    }

    /// Has the file free a held claim later, without this process.
    func keep(_ claim: LockClaim, until kept: KeptUntil) throws(LockError) -> Section<Bool> {
        try open(claim.name, creating: false)?.protectFromCleaners()
        return try attempt(claim.name, creating: false) { queue, step throws(LockError) -> Bool in
            let place = registry.place(of: claim.owner)
            let isHeld = try queue.retag(claim.owner, place, step.context, &step.news) { _ in
                SessionTag(keptUntil: kept)
            }
            if isHeld { registry.forget(claim.owner) }
            return isHeld
        }
    }

    /// Changes the mode of a held claim.
    func setMode(_ mode: LockMode, of claim: LockClaim) throws(LockError) -> Section<ModeChange> {
        try attempt(claim.name, creating: false) { queue, step throws(LockError) -> ModeChange in
            guard registry.isHeld(claim.owner) else { return .notHeld }
            let place = registry.place(of: claim.owner)
            let answer = try queue.setMode(mode, of: claim.owner, place, step.context, &step.news)
            if case .changed(let token) = answer { registry.setToken(token, of: claim.owner) }
            return answer
        }
    }

    /// Replaces the note beside the name of a claim by a draft, if the claim is held.
    func replace(_ note: NoteFile, with draft: String?, under claim: LockClaim) throws(LockError) -> Section<Bool> {
        try attempt(claim.name, creating: false) { queue, step throws(LockError) -> Bool in
            let found = try queue.locate(claim.owner, registry.place(of: claim.owner), step.context)
            guard let (_, mark) = found, mark.token != nil, mark.tag.session == id else { return false }
            try note.replace(with: draft)
            return true
        }
    }

    /// Removes all entries of dead sessions.
    func pruneAll(_ queue: inout FileQueue, _ step: inout QueueStep) throws(LockError) {
        guard !queue.control.isIdle else { return }
        try queue.removeAll(step.context, &step.news, where: step.context.isGone)
    }

    /// Removes all entries of this session from the queue of `name`.
    func giveUp(_ name: LockName) throws(LockError) -> Section<Void> {
        try attempt(name, creating: false) { queue, step throws(LockError) in
            try queue.removeAll(step.context, &step.news) { $0.tag.session == id }
        }
    }
}
