public import DistributedLocks
package import NetworkSupport

// Acquiring a lock on Kubernetes. `QueueClient` runs the acquire and the wait, and calls the methods below for each
// request, which they submit to `LeaseWriter` as a change of the Lease.
//
// Only the writer retries. If one of its writes may have been stored without a reply, the claim is marked as stored, so
// that a failed acquire still removes it.
extension KubernetesStore: StoreFacets {
    package var isInterruptible: Bool { true }

    /// Acquires the claim, or waits in the queue for it; see `LockStore.acquire`.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        await awaitCredentials()
        defer { monitor.endWait(request.claim) }
        return try await queue.acquire(request, on: self)
    }
}

extension KubernetesStore: QueueStore {
    package var heartbeats: any HeartbeatSending { LeaseHeartbeats(writer: writer, monitor: monitor) }

    package func isConnected(for record: ClaimRecord) -> Bool { api.health.isConnected }

    /// When the server last answered; `nil` in an outage. `QueueClient` reports an expired wait as a timeout only if
    /// the server answers, and otherwise as an outage.
    ///
    /// A withdrawal takes several round trips, and a slow one must not turn a timeout into an outage. So the result is
    /// the current time if the claim was queued, or if the last answer is recent.
    package func lastAnswer(for record: ClaimRecord) -> LeaseClock.Instant? {
        let health = api.health
        guard let last = health.lastAnswer, health.lastOutage ?? last <= last else { return nil }
        let isAnswering = record.wasQueued || last.duration(to: api.clock.now) < .seconds(3)
        return isAnswering ? api.clock.now : last
    }

    package func connect(for record: ClaimRecord, _ wait: ConnectionWait) async throws { try await api.connect(wait) }

    /// Takes the lock, or joins its queue. The deadline is ignored: the writer retries until the wait limit, and gives
    /// each request its own timeout.
    package func ask(_ record: ClaimRecord, _ attempt: QueueAttempt, until _: LeaseClock.Instant) async throws
        -> QueueAnswer
    {
        try Task.checkCancellation()
        let claimant = record.claimant.queued(at: attempt.queuedAt)
        let mayWait = record.mayWait
        let purpose: ChangePurpose = mayWait ? .waiting(record.owner, until: record.effort.end) : .trying(record.owner)
        let isGranted = queue.holder(record.owner) != nil
        let start = clock.now
        let change = writer.submit(record.name, purpose) { [label] annotation, write, _ in
            // Each write promotes only one waiter, and only after the last promotion is it known whether the name is
            // busy. Until then a request that does not wait gets no answer, and is repeated.
            let isEarly = !mayWait && annotation.record.canPromote
            if isEarly { return (LockRecord.Answer?.none, annotation.blocker) }
            let answer = try annotation.ask(claimant, mayWait: mayWait, isGranted: isGranted, write, store: label)
            if case .queued = answer { record.markBlocked() }
            return (answer, annotation.blocker)
        }
        let outcome = await change.outcome(interruptedBy: record.interruption)
        if outcome.end.mayBeWritten { record.markStored() }
        if case .failure(RequestFailure.overdue) = outcome.end.sent {
            // The time ran out before the claim could join the queue, for example in a quiet period. The server works,
            // and the last attempt has found the lock taken, so the answer is "busy".
            if !record.mayBeStored, isAnswering,
                case .success((.queued(_, let ahead)?, let blocker)) = outcome.lastResult
            {
                return .busy(Contention(holders: blocker.holders, ahead: ahead))
            }
            if showsOthers(than: record, since: start) { record.markBlocked() }
        }
        let ((answer, blocker), sent) = try outcome.get()
        switch answer {
        case nil: return .declined(queuedAt: 0)
        case .granted(let token): return .granted(ServerGrant(token: token, confirmed: sent))
        case .queued(let place, let ahead):
            guard mayWait else { return .busy(Contention(holders: blocker.holders, ahead: ahead)) }
            queue.admit(record, at: place, behind: blocker, ahead: ahead, sent: sent, on: self)
            monitor.beginWait(record.claim)
            return .queued
        }
    }

    /// Whether the cache shows other claims, in a view that was received since `start` or that the watch keeps current.
    /// The cache is the only source for a request that has waited behind a slow write to the same Lease.
    private func showsOthers(than record: ClaimRecord, since start: LeaseClock.Instant) -> Bool {
        let now = clock.now
        guard let view = cache[record.name] else { return false }
        guard view.received >= start || view.object?.wakes(cache.client) == true else { return false }
        return view.live(at: now).record.entries.contains { $0.owner != record.owner }
    }

    /// Removes a claim whose wait has ended. Returns what was in its way, if it was still waiting.
    package func withdraw(_ record: ClaimRecord, until deadline: LeaseClock.Instant) async throws -> Contention? {
        monitor.endWait(record.claim)
        let owner = record.owner
        let change = writer.submit(record.name, .release(owner, until: deadline)) { annotation, _, _ in
            defer { annotation.record.remove(owner) }
            return annotation.record[owner]?.state == .waiting ? annotation.record.contention(of: owner) : nil
        }
        return try await change.outcome().get().value
    }

    /// No error is retried by `QueueClient`, since the writer has retried already.
    package func classify(_ error: any Error, of record: ClaimRecord) -> QueueRefusal {
        QueueRefusal(.never, isCertain: !record.mayBeStored)
    }

    package func translate(_ error: any Error, of record: ClaimRecord) -> any Error { translate(error, record.name) }
}
