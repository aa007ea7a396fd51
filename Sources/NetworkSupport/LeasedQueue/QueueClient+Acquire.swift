package import DistributedLocks
import Logging
import Synchronization

/// What one acquire knows of its retries.
private struct AcquireRetries {
    /// What the wait limit of the caller means for each step.
    let effort: AcquireEffort
    let interruption: Interruption
    var backoff: Backoff
    /// The error of the last attempt.
    var refusal: (any Error)?
    /// Whether no request has been carried out, for certain.
    var isUntouched = true
}

extension QueueClient {
    /// Takes a claim, or waits in the queue for it; see `LockStore.acquire`.
    package func acquire(_ lock: LockRequest, by request: some QueueRequest) async throws -> Acquisition {
        try begin(UnsettledClaim(claim: lock.claim, isAcquiring: true))
        let effort = AcquireEffort(lock.waitLimit, now: clock.now, requestTimeout: requestTimeout)
        var retries = AcquireRetries(effort: effort, interruption: lock.interruption, backoff: Backoff(random: random))
        do {
            let acquisition = try await acquire(lock, by: request, &retries)
            end(lock.claim.owner, isSettled: true)
            return acquisition
        } catch {
            request.failed(isUntouched: retries.isUntouched)
            end(lock.claim.owner, isSettled: retries.isUntouched)
            throw isClosed && !Task.isCancelled ? LockError.closed(store: label) : error
        }
    }

    @inline(always)
    private func acquire(_ lock: LockRequest, by request: some QueueRequest, _ retries: inout AcquireRetries)
        async throws -> Acquisition
    {
        let effort = retries.effort
        var (attempt, onQueued) = (QueueAttempt(), lock.onQueued)
        while true {
            let answer: QueueAnswer
            let wasUntouched = retries.isUntouched
            do {
                if !request.isConnected {
                    let wait = effort.connectionWait(at: clock.now)
                    try await lock.interruption.running { try await request.connect(wait) }
                }
                // Closing skips the servers that it has no connection to.
                guard !isClosed else { throw RequestFailure.closed }
                retries.isUntouched = false
                answer = try await request.ask(attempt, until: effort.replyDeadline(at: clock.now))
            } catch {
                if wasUntouched, request.classify(error).isCertain { retries.isUntouched = true }
                if !retries.isUntouched { attempt.advance() }
                let isRefused = retries.refusal.map { !($0 is RequestFailure) } ?? false
                if !isRefused, let timeout = timeout(after: error, lock, request, effort) { throw timeout }
                try await recover(from: error, request, &retries)
                continue
            }
            attempt.advance()
            retries.refusal = nil
            retries.backoff.reset()
            var grant: ServerGrant
            switch answer {
            case .granted(let direct): grant = direct
            case .queued(let queued):
                onQueued.take()?(queued.contention)
                attempt.advance(queuedAt: queued.queuedAt)
                switch try await wait(in: queued.slot, lock, request, effort) {
                case .granted(let handedOver): grant = handedOver
                case .again: continue
                case .outOfTime(let contention): return .unavailable(contention)
                case .failed(let error): throw error
                }
            case .busy(let contention): return .unavailable(contention)
            case .declined(let place):
                attempt.advance(queuedAt: place)
                retries.isUntouched = wasUntouched
                continue
            case .withdrawn: throw CancellationError()
            case .otherLimit(let limit): throw Self.otherLimit(limit, lock.claim)
            }
            if request.needsConfirmation {
                guard let confirmed = try await confirm(grant, request, &retries) else { continue }
                grant = confirmed
            }
            let signals = try request.hold(grant)
            let deadline = LeaseTerm(ttl: lock.ttl).deadline(confirmedBySending: grant.confirmed)
            return .granted(signals.grant(lock.claim, grant.token, .until(deadline)))
        }
    }

    private static func otherLimit(_ limit: Int, _ claim: LockClaim) -> LockError {
        guard case .permit(let wanted) = claim.mode else { return .invalid("\"\(claim.name)\" is a semaphore") }
        return .invalid("the semaphore \"\(claim.name)\" is in use with \(limit) permits; \(wanted) were requested")
    }

    /// Pauses before a retry.
    ///
    /// - Throws: The error for users if this was the last attempt; or a cancellation.
    private func recover(
        from error: any Error,
        _ request: some QueueRequest,
        _ retries: inout AcquireRetries
    ) async throws {
        // The last refusal of the server says more than an overdue answer.
        let cause = error as? RequestFailure == .overdue ? retries.refusal ?? error : error
        retries.refusal = cause
        let (effort, reason) = (retries.effort, request.translate(cause))
        if isClosed { throw LockError.closed(store: label) }
        try retries.interruption.check()
        switch request.classify(error).retry {
        case .never: throw reason
        case .untilAnswered: if !effort.mayRepeat(at: clock.now) { throw reason }
        case .whenConnected: if !effort.isPatient(at: clock.now) { throw reason }
        case .afterPauseIfLimited:
            guard effort.end != nil else { throw reason }
            try await pause(or: reason, effort, &retries.backoff)
        case .afterPause(let warns):
            if warns, effort.isPatient(at: clock.now), isTimeToWarn(refusedSince: effort.start) {
                logger.warning("waiting for the store: \(reason)")
            }
            try await pause(or: reason, effort, &retries.backoff)
        }
    }

    /// Allows a warning after two seconds, and one a minute, however many claims are refused.
    private func isTimeToWarn(refusedSince start: LeaseClock.Instant) -> Bool {
        let now = clock.now
        return state.withLock { state in
            guard start.duration(to: now) > .seconds(2), state.nextWarning.map({ $0 <= now }) ?? true else {
                return false
            }
            state.nextWarning = now.advanced(by: .seconds(60))
            return true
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
        _ lock: LockRequest,
        _ request: some QueueRequest,
        _ effort: AcquireEffort
    ) async throws -> WaitOutcome<ServerGrant> {
        let ticket = lock.waitLimit.deadline.map { timers.schedule(at: $0) { slot.open(.outOfTime(Contention())) } }
        defer { timers.cancel(ticket) }
        do {
            switch try await lock.interruption.value(of: slot) {
            // If most of the lease has passed already, the server has to confirm it first.
            case .granted(let grant) where clock.now >= grant.confirmed.advanced(by: lock.ttl * 4 / 5): return .again
            case .outOfTime: return .outOfTime(try await withdraw(lock, request, effort))
            case let outcome: return outcome
            }
        } catch {
            removeWaiter(lock.claim.owner)
            throw error
        }
    }

    /// Takes an expired waiter out of the queue. If the waiter has been granted the lock in the same moment, the grant
    /// is given back: the caller's time ended first.
    ///
    /// - Returns: The holders and the waiters ahead, as far as they are known.
    private func withdraw(_ lock: LockRequest, _ request: some QueueRequest, _ effort: AcquireEffort) async throws
        -> Contention
    {
        let last = removeWaiter(lock.claim.owner)?.contention ?? Contention()
        do {
            // Without a connection the answer would come too late: the claim is withdrawn after the reconnect.
            guard request.isConnected else { throw RequestFailure.overdue }
            return try await request.withdraw(until: clock.now.advanced(by: AcquireEffort.grace)) ?? last
        } catch {
            throw timeout(after: error, lock, request, effort, last) ?? request.translate(error)
        }
    }

    /// See ``AcquireEffort/timeout(of:_:at:lastAnswer:requests:)``.
    private func timeout(
        after error: any Error,
        _ lock: LockRequest,
        _ request: some QueueRequest,
        _ effort: AcquireEffort,
        _ contention: Contention = Contention()
    ) -> LockError? {
        guard error as? RequestFailure == .overdue else { return nil }
        let requests = state.withLock { $0.unsettled.count }
        return effort.timeout(
            of: lock.claim.name,
            contention,
            at: clock.now,
            lastAnswer: request.lastAnswer,
            requests: requests
        )
    }

    private func confirm(
        _ grant: ServerGrant,
        _ request: some QueueRequest,
        _ retries: inout AcquireRetries
    ) async throws -> ServerGrant? {
        let start = clock.now
        while true {
            do { return try await request.confirm(grant, since: start) } catch {
                try await recover(from: error, request, &retries)
            }
        }
    }
}
