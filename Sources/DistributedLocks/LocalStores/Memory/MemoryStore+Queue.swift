import Synchronization

extension MemoryStore {
    /// The state that a change of one queue reads and writes besides the queue.
    struct QueueStep {
        /// The time of the step. Read while the state is locked, so that no later step has an earlier time.
        let now: LeaseClock.Instant
        let context: QueueContext<Tag>
        var news = QueueNews<Tag>()
        var state: State

        func place(of claim: LockClaim) -> QueuePlace? { state.claims[claim.owner]?.place }
    }

    /// Changes one queue: drops expired claims, applies `body`, delivers the new grants, and removes the queue when it
    /// is idle. A queue in memory fails only where `body` throws.
    func change<Result: Sendable>(
        _ name: LockName,
        _ body: (inout QueueRecord, inout QueueStep) throws -> Result
    ) throws -> Result {
        var granted: [(Grant, WaitSlot<Grant>)] = []
        var hasChanged = false
        defer {
            for (grant, slot) in granted { slot.open(.granted(grant)) }
            if hasChanged { observers.raise(name) }
        }
        return try state.withLock { state in
            var record = try state.records.removeValue(forKey: name) ?? makeQueue(of: name, &state)
            let (now, before) = (clock.now, record.queue.control)
            // Moved, not copied.
            var step = QueueStep(now: now, context: context(now, after: state.lastToken), state: State())
            swap(&step.state, &state)
            defer {
                granted += takeGrants(&record, &step)
                hasChanged = record.queue.control != before
                keep(record, of: name, &step)
                swap(&step.state, &state)
            }
            try dropExpired(&record, &step)
            // For `body`, the claims granted so far are held.
            granted = takeGrants(&record, &step)
            return try body(&record, &step)
        }
    }

    private func context(_ now: LeaseClock.Instant, after token: FencingToken) -> QueueContext<Tag> {
        QueueContext(
            floor: FencingToken(rawValue: token.rawValue + 1),
            since: { $0.tag.wallTime(at: now) },
            isGone: { mark in mark.tag.expiry.map { $0 <= now } ?? false },
            admit: { [self] mark in mark.tag.expiring(expiry(ttl: mark.tag.ttl, now: now)) }
        )
    }

    private func dropExpired(_ record: inout QueueRecord, _ step: inout QueueStep) throws(LockError) {
        guard let next = record.nextExpiry, next <= step.now else { return }
        for mark in try record.queue.countHolders(step.context) { step.state.claims[mark.owner] = nil }
        try record.queue.promote(step.context, &step.news)
        record.nextExpiry = try record.queue.marks(in: record.queue.holderPositions).compactMap { $1.tag.expiry }.min()
    }

    /// Makes the granted waiters holders.
    private func takeGrants(_ record: inout QueueRecord, _ step: inout QueueStep) -> [(Grant, WaitSlot<Grant>)] {
        defer { step.news.granted = [] }
        return step.news.granted.compactMap { item in
            guard let token = item.mark.token, let entry = step.state.claims[item.mark.owner], let slot = entry.wait
            else { return nil }
            return (hold(entry.claim, token, at: entry.place, ttl: item.mark.tag.ttl, &record, &step), slot)
        }
    }

    /// Enters a claim that the queue has granted.
    func hold(
        _ claim: LockClaim,
        _ token: FencingToken,
        at place: QueuePlace,
        ttl: Duration,
        _ record: inout QueueRecord,
        _ step: inout QueueStep
    ) -> Grant {
        let signals = HolderSignals(noticingWaiters: true)
        // No listener is called yet.
        if record.queue.control.waiters > 0 { signals.contention?.raise() }
        step.state.claims.enter(claim, at: place, .held(token, signals))
        if let expiry = expiry(ttl: ttl, now: step.now) { record.nextExpiry = min(record.nextExpiry ?? expiry, expiry) }
        return signals.grant(claim, token, validity(ttl: ttl, now: step.now))
    }

    /// Stores the changed queue; an idle queue is removed.
    private func keep(_ record: QueueRecord, of name: LockName, _ step: inout QueueStep) {
        var record = record
        step.state.lastToken = max(step.state.lastToken, record.queue.control.lastToken)
        let isUnused = record.queue.control.isIdle || step.state.claims.isClosed
        watchExpiry(of: name, &record, isUnused: isUnused)
        if !isUnused { step.state.records[name] = record }
    }

    /// Sets the timer for the first expiry. Without it, waiters would notice an expired holder only at the next
    /// request.
    private func watchExpiry(of name: LockName, _ record: inout QueueRecord, isUnused: Bool) {
        let isNeeded = !isUnused && (record.queue.control.waiters > 0 || !capabilities.lifetime.expires)
        let due = isNeeded ? record.nextExpiry : nil
        guard due != record.watch?.due else { return }
        timers.cancel(record.watch?.ticket)
        record.watch = due.map { (timers.schedule(.expiry(name), at: $0), $0) }
    }

    func expiry(ttl: Duration, now: LeaseClock.Instant) -> LeaseClock.Instant? {
        capabilities.lifetime.expires ? now.advanced(by: ttl) : nil
    }

    func validity(ttl: Duration, now: LeaseClock.Instant) -> Grant.Validity {
        guard capabilities.lifetime.expires else { return .unlimited }
        return .until(LeaseTerm(ttl: ttl).deadline(confirmedBySending: now))
    }
}
