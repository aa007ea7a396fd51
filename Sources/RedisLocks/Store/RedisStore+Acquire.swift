public import DistributedLocks
import NetworkSupport

/// Takes a lock, or joins its queue.
private struct AcquireRequest: RoutedRequest {
    enum Answer {
        case decided(AcquireAnswer)
        /// Only in a batch: the lock was not free. Its place in the queue would have been this time of the server, or
        /// 0.
        case notFree(place: Int64)
        case queued(QueuedClaim)
    }

    let acquire: RedisAcquire
    let attempt: QueueAttempt
    var salt: UInt64 = 0

    var keys: LockKeys { acquire.keys }
    var isBatchable: Bool { attempt.isFirst && acquire.isBatchable }
    var script: Script { .acquire }
    var options: RequestOptions { isBatchable ? [.handsOver, .batchable] : .handsOver }
    var batch: ScriptBatch.Key? { isBatchable ? acquire.store.calls.batchKey(of: keys, acquire.mode) : nil }

    func addressed(to target: RouteTarget) -> Self {
        var request = self
        request.salt = target.salt
        return request
    }

    func write(to call: inout ScriptCall) {
        guard call.isBatch else {
            // No key for moving slots: this script can stop only between consistent steps.
            call.keys.append(keys)
            call.arguments.append(acquire.claimant.queued(at: attempt.queuedAt), acquire.store.texts, salt: salt)
            return call.arguments.append(acquire.mayWait ? "1" : "0")
        }
        if acquire.mode == .exclusive {
            call.keys.append(keys.lock)
            call.keys.append(.fence, of: keys)
            call.keys.append(.queue, of: keys)
        } else {
            if call.keys.count == 0 { call.keys.append(keys) }
            call.arguments.append(acquire.mode.word)
        }
        call.arguments.append(acquire.claimant.ttl.milliseconds)
        call.arguments.append(acquire.owner)
        call.arguments.append(acquire.store.texts.text(for: acquire.claimant.holder))
    }

    /// Admits a waiter before a message can grant it the lock.
    func inspect(_ reply: RESPValue, sent: LeaseClock.Instant) -> Inspected? {
        guard case .array = reply, let answer = AcquireAnswer(HandOverReply(reply).answer) else { return nil }
        guard case .queued(let blocker, let ahead, let queuedAt) = answer else {
            return Inspected(.decided(answer), of: self)
        }
        let claimant = acquire.claimant.queued(at: queuedAt)
        let queued = acquire.store.waiters.admit(claimant, behind: blocker, ahead: ahead, sent: sent)
        return Inspected(.queued(queued), of: self)
    }

    func read(_ reply: RESPValue) -> Answer? {
        if isBatchable, case .integer(let number) = reply, -Int64.max...0 ~= number { return .notFree(place: -number) }
        return AcquireAnswer(reply).map { .decided($0) }
    }

    func isObstructed(_ answer: Answer) -> Bool { if case .decided(.busy) = answer { true } else { false } }
}

/// One call of ``RedisStore/acquire(_:)``.
private final class RedisAcquire: QueueRequest {
    let store: RedisStore
    let keys: LockKeys
    let claimant: Claimant
    let mayWait: Bool
    /// Not an exclusive claim whose lease could outlive its fence key.
    let isBatchable: Bool

    var owner: OwnerID { claimant.claim.owner }
    var mode: LockMode { claimant.claim.mode }
    var isConnected: Bool { store.isConnected(for: keys) }
    var lastAnswer: LeaseClock.Instant? { store.calls.router.target(for: keys.slot)?.client.current?.lastArrival }
    var needsConfirmation: Bool { store.replication != nil }

    init(_ request: borrowing LockRequest, on store: RedisStore) throws(LockError) {
        self.store = store
        keys = try store.keys(of: request.claim.name)
        claimant = Claimant(request, nonce: store.random.next())
        mayWait = request.waitLimit != .none
        isBatchable = request.claim.mode != .exclusive || request.ttl <= .seconds(1_800)
    }

    func connect(_ wait: ConnectionWait) async throws {
        _ = try await store.calls.router.connectedTarget(for: keys.slot, wait)
    }

    func ask(_ attempt: QueueAttempt, until deadline: LeaseClock.Instant) async throws -> QueueAnswer {
        let reply = try await store.calls.run(AcquireRequest(acquire: self, attempt: attempt), until: deadline)
        switch reply.value {
        case .notFree(let place): return .declined(queuedAt: place)
        case .queued(let queued): return .queued(queued)
        case .decided(.granted(let token, let isUncontended)):
            return .granted(ServerGrant(token: token, confirmed: reply.sent, isUncontended: isUncontended))
        case .decided(.busy(let blocker, let ahead)), .decided(.queued(let blocker, let ahead, _)):
            return .busy(Contention(holders: blocker.holders, ahead: ahead))
        case .decided(.withdrawn): return .withdrawn
        case .decided(.otherLimit(let limit)): return .otherLimit(limit)
        }
    }

    /// Waits until enough replicas have the grant, at most as long as for a server that cannot be reached.
    func confirm(_ grant: ServerGrant, since start: LeaseClock.Instant) async throws -> ServerGrant? {
        let end = start.advanced(by: store.configuration.connectWait)
        do {
            let lease = ServerLease(owner: owner, keys: keys, ttl: claimant.ttl)
            let reply = try await store.renewed([lease])
            guard reply.value.allSatisfy(\.isHeld) else { return nil }
            return ServerGrant(token: grant.token, confirmed: reply.sent, isUncontended: grant.isUncontended)
        } catch let error as TooFewReplicas where store.clock.now >= end {
            throw translate(error)
        }
    }

    func withdraw(until deadline: LeaseClock.Instant) async throws -> Contention? {
        let answer = try await store.calls.run(ReleaseRequest(owner: owner, keys: keys), until: deadline).value
        return if case .queued(let contention) = answer { contention } else { nil }
    }

    func hold(_ grant: ServerGrant) throws(LockError) -> HolderSignals {
        let holding = RedisClaims.Holding(ttl: claimant.ttl, isUncontended: grant.isUncontended)
        let signals = try store.claims.hold(claimant.claim, keys, holding)
        store.observers.raise(keys.lock)
        return signals
    }

    func failed(isUntouched: Bool) {
        store.claims.acquireFailed(claimant.claim, keys, isUntouched: isUntouched)
    }

    func classify(_ error: any Error) -> QueueRefusal {
        if error is TooFewReplicas { return QueueRefusal(.afterPause(warns: false), isCertain: false) }
        guard let error = error as? RESPError else {
            return QueueRefusal(error, hasBeenConnected: store.calls.router.hasBeenConnected)
        }
        guard error.isReadOnly || error.isTransient else {
            // A replica may come back. But a request without a limit would wait for ever, without a word, for one that
            // was never there.
            return QueueRefusal(error.lacksReplicas ? .afterPauseIfLimited : .never, isCertain: error.isCertainRefusal)
        }
        // A connection that is missing has a warning of its own.
        let warns = isConnected || error.code == "CLUSTERDOWN"
        return QueueRefusal(.afterPause(warns: warns), isCertain: error.isCertainRefusal)
    }

    func translate(_ error: any Error) -> any Error { store.translate(error, in: keys.slot) }
}

extension RedisStore: Interruptible {
    /// Acquires the claim, or waits in the queue for it; see `LockStore.acquire`.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        try Task.checkCancellation()
        return try await waiters.acquire(request, by: RedisAcquire(request, on: self))
    }
}
