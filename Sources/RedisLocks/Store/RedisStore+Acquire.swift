public import DistributedLocks
import Logging
import NetworkSupport

/// One call of ``RedisStore/acquire(_:)``, and the request that it sends. The request may be retried: it names its
/// owner, so a second copy changes nothing.
private struct AcquireRequest: RoutedRequest {
    enum Answer {
        case decided(AcquireAnswer)
        /// Only in a batch: the lock was not free. Its place in the queue would have been this time of the server, or
        /// 0.
        case notFree(place: Int64)
        case queued(WaitSlot<ServerGrant>, Contention, at: Int64)
    }

    let keys: LockKeys
    var claimant: Claimant
    let mayWait: Bool
    let claims: RedisClaims
    /// Only an exclusive claim that is new to the server, with a lease that its fence key outlives.
    var isBatchable: Bool
    var salt: UInt64 = 0

    var owner: OwnerID { claimant.claim.owner }
    var script: Script { .acquire }
    var options: RequestOptions { isBatchable ? [.handsOver, .batchable] : .handsOver }

    func addressed(to target: RouteTarget) -> Self {
        var request = self
        request.salt = target.salt
        return request
    }

    func write(to call: inout ScriptCall) {
        guard call.isBatch else {
            // No key for moving slots: this script can stop only between consistent steps.
            call.keys.append(keys)
            call.arguments.append(claimant, salt: salt)
            return call.arguments.append(mayWait ? "1" : "0")
        }
        call.keys.append(keys.lock)
        call.keys.append(.fence, of: keys)
        call.keys.append(.queue, of: keys)
        call.arguments.append(claimant.ttl.milliseconds)
        call.arguments.append(owner)
        call.arguments.append(claimant.text)
    }

    /// Admits a waiter before a message can grant it the lock.
    func inspect(_ reply: RESPValue, sent: LeaseClock.Instant) -> Inspected? {
        guard case .array = reply, let answer = AcquireAnswer(HandOverReply(reply).answer) else { return nil }
        guard case .queued(let blocker, let ahead, let queuedAt) = answer else {
            return Inspected(.decided(answer), of: self)
        }
        let (slot, contention) = (WaitSlot<ServerGrant>(), Contention(holders: blocker.holders, ahead: ahead))
        var claimant = claimant
        claimant.queuedAt = queuedAt
        let waiter = Waiter(claimant: claimant, confirmed: sent, contention: contention)
        claims.admit(waiter, in: slot, keys, blocker, ahead: ahead)
        return Inspected(.queued(slot, contention, at: queuedAt), of: self)
    }

    func read(_ reply: RESPValue) -> Answer? {
        if isBatchable, case .integer(let number) = reply, -Int64.max...0 ~= number { return .notFree(place: -number) }
        return AcquireAnswer(reply).map { .decided($0) }
    }

    func isObstructed(_ answer: Answer) -> Bool { if case .decided(.busy) = answer { true } else { false } }
}

/// What one call of ``RedisStore/acquire(_:)`` knows of its retries.
private struct AcquireRetries {
    /// What the wait limit of the caller means for each step.
    let effort: AcquireEffort
    /// The time of the call.
    let start: LeaseClock.Instant
    var backoff: Backoff
    /// The error of the last attempt.
    var refusal: (any Error)?
    /// Whether no request has been carried out, for certain.
    var isUntouched = true
}

extension RedisStore {
    /// Takes the claim, or waits in the queue for it; see `LockStore.acquire`.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        try Task.checkCancellation()
        let (claim, keys, start) = (request.claim, try keys(of: request.claim.name), clock.now)
        guard !claims.isClosed else { throw LockError.closed(store: label) }
        var attempt = makeRequest(request, keys)
        let effort = AcquireEffort(request.waitLimit, now: start, requestTimeout: configuration.requestTimeout)
        var retries = AcquireRetries(effort: effort, start: start, backoff: Backoff(random: random))
        var (onQueued, hasFailed) = (request.onQueued, true)
        defer { if hasFailed { claims.acquireFailed(claim, keys, isUntouched: retries.isUntouched) } }
        while true {
            let reply: ScriptCalls.Reply<AcquireRequest.Answer>
            let wasUntouched = retries.isUntouched
            do {
                if !isConnected(for: keys) {
                    _ = try await calls.router.connectedTarget(for: keys.slot, effort.connectionWait(at: clock.now))
                }
                retries.isUntouched = false
                reply = try await calls.run(attempt, until: effort.replyDeadline(at: clock.now))
            } catch {
                if wasUntouched, Self.isUntouched(after: error) { retries.isUntouched = true }
                if !retries.isUntouched { attempt.isBatchable = false }
                try await recover(from: error, keys, &retries)
                continue
            }
            (attempt.isBatchable, retries.refusal) = (false, nil)
            retries.backoff.reset()
            let outcome: WaitOutcome<ServerGrant>
            switch reply.value {
            case .notFree(let place):
                (attempt.claimant.queuedAt, retries.isUntouched, outcome) = (place, wasUntouched, .again)
            case .queued(let slot, let contention, let queuedAt):
                onQueued.take()?(contention)
                attempt.claimant.queuedAt = queuedAt
                outcome = try await wait(in: slot, attempt, until: request.waitLimit.deadline)
            case .decided(.granted(let token, let isUncontended)):
                outcome = .granted(ServerGrant(token: token, confirmed: reply.sent, isUncontended: isUncontended))
            case .decided(.busy(let blocker, let ahead)), .decided(.queued(let blocker, let ahead, _)):
                outcome = .outOfTime(Contention(holders: blocker.holders, ahead: ahead))
            case .decided(.withdrawn): outcome = .withdrawn
            case .decided(.otherLimit(let limit)): outcome = .failed(Self.otherLimit(limit, claim))
            }
            switch outcome {
            case .granted(var granted):
                if replication != nil {
                    guard let sent = try await confirm(attempt, &retries) else { continue }
                    granted = ServerGrant(token: granted.token, confirmed: sent, isUncontended: granted.isUncontended)
                }
                let grant = try hold(granted, request, keys)
                hasFailed = false
                return .granted(grant)
            case .again: continue
            case .outOfTime(let contention): return .unavailable(contention)
            case .failed(let error): throw error
            }
        }
    }

    private func makeRequest(_ lock: LockRequest, _ keys: LockKeys) -> AcquireRequest {
        let text = texts.text(for: lock.holder)
        return AcquireRequest(
            keys: keys,
            claimant: Claimant(claim: lock.claim, ttl: lock.ttl, queuedAt: 0, nonce: random.next(), text: text),
            mayWait: lock.waitLimit != .none,
            claims: claims,
            isBatchable: lock.claim.mode == .exclusive && lock.ttl <= .seconds(1_800)
        )
    }

    /// Enters a holder, and makes its grant for the core.
    private func hold(_ granted: ServerGrant, _ lock: LockRequest, _ keys: LockKeys) throws(LockError) -> Grant {
        let signals = try claims.hold(lock.claim, keys, .init(ttl: lock.ttl, isUncontended: granted.isUncontended))
        observers.raise(keys.lock)
        let deadline = LeaseTerm(ttl: lock.ttl).deadline(confirmedBySending: granted.confirmed)
        return signals.grant(lock.claim, granted.token, .until(deadline))
    }

    /// How long a server may refuse a request for the moment before a warning says so.
    private static let quietTime = Duration.seconds(2)

    private static func otherLimit(_ limit: Int, _ claim: LockClaim) -> LockError {
        guard case .permit(let wanted) = claim.mode else { return .invalid("\"\(claim.name)\" is a semaphore") }
        return .invalid("the semaphore \"\(claim.name)\" is in use with \(limit) permits; \(wanted) were asked for")
    }

    /// Whether a request that has failed was certainly not carried out.
    private static func isUntouched(after error: any Error) -> Bool {
        switch error {
        case RequestFailure.notSent, RequestFailure.refused, LockError.invalid: true
        case let error as RESPError: error.isCertainRefusal
        default: false
        }
    }

    /// Pauses before a retry.
    ///
    /// - Throws: The error for users if this was the last attempt; or a cancellation.
    private func recover(from error: any Error, _ keys: LockKeys, _ retries: inout AcquireRetries) async throws {
        // The last refusal of the server says more than an overdue answer.
        let cause = error as? RequestFailure == .overdue ? retries.refusal ?? error : error
        retries.refusal = cause
        let (effort, reason) = (retries.effort, translate(cause, in: keys.slot))
        if claims.isClosed { throw LockError.closed(store: label) }
        switch error {
        case RequestFailure.unanswered:
            guard effort.mayRepeat(at: clock.now) else { throw reason }
        case RequestFailure.overdue, RequestFailure.notSent, LockError.unreachable:
            guard effort.isPatient(at: clock.now), calls.router.hasBeenConnected else { throw reason }
        case is TooFewReplicas: try await pause(or: reason, effort, &retries.backoff)
        case let error as RESPError where error.isReadOnly || error.isTransient:
            // A connection that is missing has a warning of its own.
            if effort.isPatient(at: clock.now), retries.start.duration(to: clock.now) > Self.quietTime,
                isConnected(for: keys) || error.code == "CLUSTERDOWN", claims.isTimeToWarn()
            {
                logger.warning("waiting for the store: \(reason)")
            }
            try await pause(or: reason, effort, &retries.backoff)
        // A replica may come back. But a request without a limit would wait for ever, without a word, for one that was
        // never there.
        case let error as RESPError where error.lacksReplicas && effort.end != nil:
            try await pause(or: reason, effort, &retries.backoff)
        default: throw reason
        }
    }

    private func pause(or reason: any Error, _ effort: AcquireEffort, _ backoff: inout Backoff) async throws {
        let pause = backoff.next()
        guard effort.isPatient(at: clock.now.advanced(by: pause)) else { throw reason }
        try await clock.sleep(for: pause)
    }

    /// Waits in the queue.
    private func wait(
        in slot: WaitSlot<ServerGrant>,
        _ request: AcquireRequest,
        until deadline: LeaseClock.Instant?
    ) async throws -> WaitOutcome<ServerGrant> {
        let ticket = deadline.map { timers.schedule(at: $0) { slot.open(.outOfTime(Contention())) } }
        defer { timers.cancel(ticket) }
        do {
            switch try await slot.value() {
            // If most of the lease has passed already, the server has to confirm it first.
            case .granted(let granted) where clock.now >= granted.confirmed.advanced(by: request.claimant.ttl * 4 / 5):
                return .again
            case .outOfTime: return .outOfTime(try await withdraw(request.owner, request.keys))
            case let outcome: return outcome
            }
        } catch {
            claims.removeWaiter(request.owner)
            throw error
        }
    }

    /// Takes an expired waiter out of the queue. If the waiter has been granted the lock in the same moment, the grant
    /// is given back: the caller's time ended first.
    ///
    /// - Returns: The holders and the waiters ahead, as far as they are known.
    private func withdraw(_ owner: OwnerID, _ keys: LockKeys) async throws -> Contention {
        let last = claims.removeWaiter(owner)?.contention ?? Contention()
        return try await translatingErrors(in: keys.slot) {
            // Without a connection the answer would come too late: the claim is withdrawn after the reconnect.
            guard isConnected(for: keys) else { throw RequestFailure.overdue }
            let deadline = clock.now.advanced(by: AcquireEffort.grace)
            let answer = try await calls.run(ReleaseRequest(owner: owner, keys: keys), until: deadline).value
            return if case .queued(let contention) = answer { contention } else { last }
        }
    }

    /// Waits until enough replicas have the grant: for as long as the caller waits, and at most as for a server that
    /// cannot be reached.
    ///
    /// - Returns: When the request that has confirmed the lease anew was sent; `nil` if the server does not have the
    ///   claim any longer.
    private func confirm(_ request: AcquireRequest, _ retries: inout AcquireRetries) async throws -> LeaseClock.Instant?
    {
        let lease = ServerLease(owner: request.owner, keys: request.keys, ttl: request.claimant.ttl)
        let end = clock.now.advanced(by: configuration.connectWait)
        while true {
            do {
                let reply = try await renewed([lease])
                return reply.value.allSatisfy(\.isHeld) ? reply.sent : nil
            } catch let error as TooFewReplicas where clock.now >= end {
                throw translate(error, in: lease.keys.slot)
            } catch {
                try await recover(from: error, lease.keys, &retries)
            }
        }
    }
}
