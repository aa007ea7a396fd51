public import DistributedLocks
package import NetworkSupport

extension RedisStore: StoreFacets {
    package var isInterruptible: Bool { true }

    /// Acquires the claim, or waits in the queue for it; see `LockStore.acquire`.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        try Task.checkCancellation()
        _ = try keys(of: request.claim.name)
        do {
            let acquisition = try await queue.acquire(request, on: self)
            if case .unavailable = acquisition { try checkNoPause(of: request.claim.name) }
            return acquisition
        } catch let error as LockError where error.isConflict {
            try checkNoPause(of: request.claim.name)
            throw error
        }
    }
}

extension RedisStore {
    package func sendsRuns(of mode: LockMode) -> Bool { true }
}

extension RedisStore: QueueStore {
    package var grantConfirmer: (any GrantConfirming)? {
        replication == nil && capabilities.restartGrace == nil ? nil : self
    }
    package var heartbeats: any HeartbeatSending { RedisHeartbeats(calls: calls, texts: texts) }

    package func isConnected(for record: ClaimRecord) -> Bool { isConnected(to: calls.slot(of: record)) }

    package func lastAnswer(for record: ClaimRecord) -> LeaseClock.Instant? {
        calls.router.target(for: calls.slot(of: record))?.client.current?.lastArrival
    }

    package func connect(for record: ClaimRecord, _ wait: ConnectionWait) async throws {
        // Sentinels are polled for each connection anyway.
        if configuration.topology == .cluster { majority?.prepareGrant(at: nil, of: calls.slot(of: record)) }
        _ = try await calls.router.connectedTarget(for: calls.slot(of: record), wait)
    }

    package func ask(_ record: ClaimRecord, _ attempt: QueueAttempt, until deadline: LeaseClock.Instant) async throws
        -> QueueAnswer
    {
        var deadline = deadline
        if capabilities.restartGrace != nil, calls.restartGuard(of: calls.slot(of: record))?.isClear != true {
            deadline = try await prepareToAsk(record, until: deadline)
        }
        if let majority {
            let slot = calls.slot(of: record)
            majority.prepareGrant(at: calls.restartGuard(of: slot)?.server, of: slot)
        }
        if record.lacksNextPlace(attempt) { return .declined(queuedAt: try await nextPlace(record, until: deadline)) }
        let reply = try await calls.run(AcquireRequest(record: record, attempt: attempt, store: self), until: deadline)
        switch reply.value {
        case .notFree(let place): return .declined(queuedAt: place)
        case .admitted: return .queued
        case .decided(.granted(let token, let isUncontended)):
            var grant = ServerGrant(token: token, confirmed: reply.sent, isUncontended: isUncontended)
            grant.isChecked = !record.mayBeStored
            return .granted(grant)
        case .decided(.busy(let blocker, let ahead)), .decided(.queued(let blocker, let ahead, _)):
            // A pause has begun since the last check. The next attempt waits for it, or fails with its reason.
            if blocker.isPaused {
                calls.restartGuard(of: calls.slot(of: record))?.inspect(blocker)
                return .declined(queuedAt: attempt.queuedAt)
            }
            return .busy(Contention(holders: blocker.holders, ahead: ahead))
        case .decided(.withdrawn): return .withdrawn
        case .decided(.early): return .declined(queuedAt: attempt.queuedAt)
        case .decided(.otherLimit(let limit)): return .otherLimit(limit)
        }
    }

    /// Not inlined, so that it adds nothing to the frame of an ordinary request.
    @inline(never)
    private func nextPlace(_ record: ClaimRecord, until deadline: LeaseClock.Instant) async throws -> Int64 {
        let note = try await calls.run(NoteRequest(keys: calls.keys(of: record)), until: deadline).value
        return NextPlace.at(note.storeTime)
    }

    package func withdraw(_ record: ClaimRecord, until deadline: LeaseClock.Instant) async throws -> Contention? {
        let request = ReleaseRequest(owner: record.owner, keys: calls.keys(of: record))
        let answer = try await calls.run(request, until: deadline).value
        return if case .queued(let contention) = answer { contention } else { nil }
    }

    package func classify(_ error: any Error, of record: ClaimRecord) -> QueueRefusal {
        if error is UnconfirmedWrite { return QueueRefusal(.afterPause(warns: false), isCertain: false) }
        if error is MissingMajority { return QueueRefusal(.afterPause(warns: true), isCertain: false) }
        if error is PauseRefusal { return QueueRefusal(.never, isCertain: true) }
        guard let error = error as? RESPError else {
            return QueueRefusal(error, hasBeenConnected: calls.router.hasBeenConnected)
        }
        guard error.isReadOnly || error.isTransient else {
            // A replica may come back. But a request without a limit would wait for ever, without a word, for one that
            // was never there.
            return QueueRefusal(error.lacksReplicas ? .afterPauseIfLimited : .never, isCertain: error.isCertainRefusal)
        }
        // A connection that is missing has a warning of its own.
        let warns = isConnected(for: record) || error.code == "CLUSTERDOWN"
        return QueueRefusal(.afterPause(warns: warns), isCertain: error.isCertainRefusal)
    }

    package func translate(_ error: any Error, of record: ClaimRecord) -> any Error {
        translate(error, in: calls.slot(of: record))
    }
}
