import DistributedLocks

extension HistoryChecker {
    mutating func violate(
        _ promise: LockViolation.Promise,
        _ text: String,
        of requests: [LockEvent.RequestID] = [],
        at time: Duration
    ) {
        violations.append(LockViolation(promise, text, of: requests, at: time))
    }

    mutating func ask(_ id: LockEvent.RequestID, _ request: OpenRequest, at time: Duration) {
        if open[id] != nil || held[id] != nil { violate(.answers, "#\(id) is requested twice", of: [id], at: time) }
        asked += 1
        open[id] = request
        open[id]?.number = asked
        open[id]?.endedBefore = names[request.name]?.largestEnded
    }

    mutating func queue(_ id: LockEvent.RequestID, at time: Duration) {
        guard open[id] != nil else { return }
        open[id]?.queuedAfter = asked
    }

    mutating func deny(_ id: LockEvent.RequestID, at time: Duration) {
        guard open.removeValue(forKey: id) != nil else {
            return violate(.answers, "#\(id) is denied, and was not open", of: [id], at: time)
        }
    }

    mutating func grant(_ id: LockEvent.RequestID, _ token: FencingToken?, at time: Duration) {
        if let name = open[id]?.name { checkVacancy(of: name, at: time) }
        guard let request = open.removeValue(forKey: id) else {
            return violate(.answers, "#\(id) is granted, and was not open", of: [id], at: time)
        }
        grants += 1
        // A lock that was taken away before its user got the grant promises nothing.
        if !isRevoked(token, request.name) {
            checkExclusion(id, request, at: time)
            if let token { checkToken(id, request, token, at: time) }
            if promises.isFIFO { checkOrder(id, request, at: time) }
        }
        held[id] = HeldRequest(process: request.process, name: request.name, mode: request.mode, token: token)
        names[request.name, default: NameState()].holders.append(id)
    }

    /// Turns a reader into the writer, as if it had been granted the lock anew.
    mutating func upgrade(_ id: LockEvent.RequestID, _ token: FencingToken, at time: Duration) {
        guard let request = held[id], request.isRelied else {
            return violate(.answers, "#\(id) becomes the writer, and was not held", of: [id], at: time)
        }
        names[request.name]?.holders.removeAll { $0 == id }
        if !isRevoked(token, request.name) {
            let writer = OpenRequest(
                process: request.process,
                name: request.name,
                mode: .exclusive,
                wait: .none,
                time: time
            )
            checkExclusion(id, writer, at: time)
            checkToken(id, writer, token, at: time)
        }
        held[id]?.mode = .exclusive
        held[id]?.token = token
        names[request.name]?.holders.append(id)
    }

    private mutating func checkExclusion(_ id: LockEvent.RequestID, _ request: OpenRequest, at time: Duration) {
        guard let state = names[request.name] else { return }
        let others = state.holders.filter { held[$0].map { !isRevoked($0.token, request.name) } ?? false }
        let excluding = others.filter { other in
            held[other].map { !request.mode.fits($0.mode, besides: others.count) } ?? false
        }
        guard let other = excluding.first else { return }
        let together = excluding.count > 1 ? "#\(other) and \(excluding.count - 1) more hold" : "#\(other) holds"
        violate(
            .exclusion,
            "#\(id) is granted \(request.name) while \(together) it",
            of: [id] + excluding,
            at: time
        )
    }

    private func isRevoked(_ token: FencingToken?, _ name: String) -> Bool {
        guard let token, let state = names[name] else { return false }
        return state.revoked.contains(token)
    }

    private mutating func checkToken(
        _ id: LockEvent.RequestID,
        _ request: OpenRequest,
        _ token: FencingToken,
        at time: Duration
    ) {
        var state = names[request.name] ?? NameState()
        // Holders that exclude each other come one after the other, and so do their tokens. Other grants may arrive in
        // any order, and one holder may have ended before another grant arrives.
        let excluded = state.largestByMode.filter { $0.key != request.mode.kind }.values.max()
        let bound =
            request.mode == .exclusive ? state.largest : [excluded, request.endedBefore].compactMap(\.self).max()
        let isDouble = state.holders.contains { held[$0]?.token == token }
        if let bound, token <= bound {
            violate(.tokens, "#\(id) has token \(token) of \(request.name) after \(bound)", of: [id], at: time)
        } else if isDouble {
            violate(
                .tokens,
                "#\(id) has token \(token) of \(request.name), which another holder has",
                of: [id],
                at: time
            )
        }
        state.largestByMode[request.mode.kind] = max(state.largestByMode[request.mode.kind] ?? token, token)
        names[request.name] = state
    }

    private mutating func checkOrder(_ id: LockEvent.RequestID, _ request: OpenRequest, at time: Duration) {
        // The store may have withdrawn an expired request before its user learns of that.
        let overtaken = open.filter { _, other in
            guard let queuedAfter = other.queuedAfter, other.wait == .unlimited, other.name == request.name else {
                return false
            }
            return queuedAfter < request.number && (request.mode == .exclusive || other.mode == .exclusive)
        }
        for other in overtaken.keys.sorted() {
            violate(
                .order,
                "#\(id) is granted \(request.name) before #\(other), which was queued before",
                of: [id, other],
                at: time
            )
        }
    }

    /// Looks whether a name has been without a holder for too long, in the eyes of its oldest waiter.
    mutating func checkVacancy(of name: String, at time: Duration) {
        let state = names[name] ?? NameState()
        guard let limit = promises.vacancyLimit, let ended = faultsEnded, state.holders.isEmpty else { return }
        let waiters = open.filter { $0.value.name == name && $0.value.wait == .unlimited }
        guard let (id, oldest) = waiters.min(by: { $0.value.number < $1.value.number }) else { return }
        let vacancy = time - max(ended, state.vacated, oldest.time)
        if vacancy > limit {
            violate(.liveness, "#\(id) waits for \(name), which has had no holder for \(vacancy)", of: [id], at: time)
        }
    }

    mutating func end(_ id: LockEvent.RequestID, at time: Duration) {
        guard let request = held[id] else {
            return violate(.answers, "#\(id) ends, and was not held", of: [id], at: time)
        }
        retire(id, request, at: time)
    }

    mutating func finish(_ id: LockEvent.RequestID, at time: Duration) {
        guard let request = held.removeValue(forKey: id) else {
            return violate(.answers, "#\(id) has been released, and was not held", of: [id], at: time)
        }
        retire(id, request, at: time)
    }

    /// The user no longer relies on the lock.
    private mutating func retire(_ id: LockEvent.RequestID, _ request: HeldRequest, at time: Duration) {
        guard request.isRelied else { return }
        held[id]?.isRelied = false
        var state = names[request.name] ?? NameState()
        state.holders.removeAll { $0 == id }
        state.vacated = time
        if let token = request.token { state.largestEnded = max(state.largestEnded ?? token, token) }
        names[request.name] = state
    }

    mutating func expire(_ name: String, _ token: FencingToken, at time: Duration) {
        guard let state = names[name], !state.revoked.contains(token) else { return }
        for id in state.holders where held[id]?.token == token {
            violate(.loss, "#\(id) relies on \(name), and token \(token) has ended in the server", at: time)
        }
    }

    mutating func end(_ process: String, at time: Duration) {
        for (id, request) in open where request.process == process { open[id] = nil }
        for (id, request) in held where request.process == process {
            retire(id, request, at: time)
            held[id] = nil
        }
    }
}

extension LockMode {
    /// Whether a claim of this mode may hold a name beside a holder.
    ///
    /// - Parameters:
    ///   - other: The mode of the holder.
    ///   - count: How many holders there are.
    /// - Returns: Whether both may hold the name.
    fileprivate func fits(_ other: LockMode, besides count: Int) -> Bool {
        switch (self, other) {
        case (.shared, .shared): true
        case (.permit(let limit), .permit(let otherLimit)): count < min(limit, otherLimit)
        default: false
        }
    }
}
