public import DistributedLocks
package import NetworkSupport
import Synchronization

// Acquiring a lock. `QueueClient`, which other stores share, runs the retries, the wait and the heartbeats. This file
// supplies its requests to PostgreSQL, and classifies their errors.
//
// A waiter is registered while its answer is read, before any later message, so that no message about a grant is
// missed. A lease counts from the time before its request was sent, so a slow reply never makes it longer.

extension PostgresStore: StoreFacets {
    package var isInterruptible: Bool { true }

    /// Acquires the claim, or waits in the queue for it; see `LockStore.acquire`.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        try Task.checkCancellation()
        defer { client.positions.withLock { $0[request.claim.owner] = nil } }
        return try await queue.acquire(request, on: self)
    }
}

extension PostgresStore {
    package func sendsRuns(of mode: LockMode) -> Bool { true }
}

extension PostgresStore: QueueStore {
    package var heartbeats: any HeartbeatSending { client }

    package func isConnected(for record: ClaimRecord) -> Bool { client.session != nil }

    /// When the server last answered. A parked store has closed its connection itself, which is no silence of the
    /// server.
    package func lastAnswer(for record: ClaimRecord) -> LeaseClock.Instant? {
        client.connector.isParked ? clock.now : client.session?.lastAnswer
    }

    package func connect(for record: ClaimRecord, _ wait: ConnectionWait) async throws {
        _ = try await client.connect(wait)
    }

    /// Sends one acquire request, which takes the lock, joins its queue, or finds it busy.
    package func ask(_ record: ClaimRecord, _ attempt: QueueAttempt, until deadline: LeaseClock.Instant) async throws
        -> QueueAnswer
    {
        let sent = clock.now
        let claimant = record.claimant.queued(at: attempt.queuedAt)
        // A claim that is to go to the front of the queue needs a special place. It first tries without waiting, since
        // the server checks the number of permits only for a claim without a place.
        let lacksPlace = record.lacksNextPlace(attempt)
        let mayWait = record.mayWait && !lacksPlace
        // The holders that a watch of this name has shown, if any. The server checks that it has not lost them.
        let sighting = client.watched.withLock { $0.sighting(of: record.name, at: sent) }
        let request = Request(acquire: claimant, mayWait: mayWait, sent: sent)
            .seen(in: sighting?.tables, behind: sighting?.holders)
        let deadline = moving(deadline, of: record, sent: sent)
        let answer = try await client.send(request, until: deadline, turn: record.turn) { [self] in
            if sighting != nil { forgetSighting(of: record.name, after: $0) }
            try checkPause(behind: $0, of: record)
            guard case .queued(let place, let ahead, let blocker, let holders) = $0 else { return }
            let position = QueuePosition(record.claim, deadline: record.effort.waitLimit.deadline)
            client.positions.withLock { $0[record.owner] = position }
            client.updatePosition(record.owner, ahead: ahead, behind: holders)
            queue.admit(record, at: place, behind: blocker, ahead: ahead, sent: sent, on: self)
        }
        switch answer {
        case .granted(let token): return .granted(ServerGrant(token: token, confirmed: sent))
        case .busy where lacksPlace: return .declined(queuedAt: try await nextPlace(record, until: deadline))
        case .busy(let contention):
            guard client.restarts.mark?.pause ?? .zero > .zero else { return .busy(contention) }
            try await queue.sleep(for: client.restarts.pause?.remaining ?? .zero, record)
            return .declined(queuedAt: attempt.queuedAt)
        case .limit(let limit): return .otherLimit(limit)
        case .queued:
            if let position = client.positions.withLock({ $0[record.owner] }) { waits(at: position) }
            return .queued
        default: throw MalformedAnswer()
        }
    }

    /// If a pause is what keeps a claim from its lock: logs that, or throws if the claim cannot wait for its end.
    private func checkPause(behind answer: Answer, of record: ClaimRecord) throws(PauseRefusal) {
        if case .granted = answer { return }
        guard let pause = client.restarts.pause else { return }
        try queue.checkEnd(of: pause, for: record)
        client.restarts.announce(pause)
    }

    /// A deadline that moves while the server answers other requests, but not beyond the caller's wait limit or half of
    /// the lease. The lease counts from `sent`, so a grant must not come when most of it has passed.
    private func moving(_ deadline: LeaseClock.Instant, of record: ClaimRecord, sent: LeaseClock.Instant)
        -> CallDeadline
    {
        let halfLease = sent.advanced(by: queue.reliance(on: record) / 2)
        let latest = min(halfLease, record.effort.waitLimit.deadline ?? halfLease)
        return .moving(deadline, timeout: client.configuration.requestTimeout, latest: latest)
    }

    /// Forgets the watched holders, which the server has just checked. If they were sent again after a restore, the
    /// server would extend the placeholder claim that stands for a lost holder.
    private func forgetSighting(of name: LockName, after answer: Answer) {
        client.watched.withLock { $0.forget(name) }
        // Other waiters of this client have to watch again, to get a new sighting. After a grant the server wakes them.
        if case .granted = answer { return }
        observers.raise(name)
    }

    /// A place before all ordinary waiters. Places are times of the server, which a `note` request reports.
    private func nextPlace(_ record: ClaimRecord, until deadline: CallDeadline) async throws -> Int64 {
        let answer = try await client.send(Request(.note, record.name), until: deadline)
        guard case .note(let note) = answer else { throw MalformedAnswer() }
        return NextPlace.at(note.storeTime)
    }

    package func withdraw(_ record: ClaimRecord, until deadline: LeaseClock.Instant) async throws -> Contention? {
        let answer = try await client.send(Request(.release, record.claim), until: .fixed(deadline))
        repeater.released(record.claim)
        // A pause that has begun during the wait is no conflict either.
        if let pause = client.restarts.pause { throw PauseRefusal(pause: pause) }
        return if case .withdrawn(let contention) = answer { contention } else { nil }
    }

    package func classify(_ error: any Error, of record: ClaimRecord) -> QueueRefusal {
        guard let error = error as? PostgresError else {
            return QueueRefusal(error, hasBeenConnected: client.connector.gate.hasBeenConnected)
        }
        // Only these errors prove that the request was not carried out. Others can also come after the commit.
        let isCertain = error.isDataError || error.code.hasPrefix("42") || error.code == "55P03"
        return QueueRefusal(error.isTransient ? .afterPause(warns: true) : .never, isCertain: isCertain)
    }

    package func translate(_ error: any Error, of record: ClaimRecord) -> any Error { client.translate(error) }
}
