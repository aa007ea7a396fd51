import DistributedLocks
import Logging
import Synchronization

// What an acquire does after an error. The store classifies the error (`QueueRefusal`), and the caller's wait limit
// (`AcquireEffort`) bounds the retries. The functions here return if the request is to be sent again, and otherwise
// throw the error that best explains the failure.

/// The retry state of one acquire.
struct AcquireRetries {
    var attempt = QueueAttempt()
    /// Created for the first pause after the server's last reply.
    fileprivate var backoff: Backoff?
    /// The error of the last attempt.
    fileprivate var refusal: (any Error)?
    /// Until when a request without a wait goes on, once it has met a slow DNS lookup.
    fileprivate var lookupLimit: LeaseClock.Instant?

    /// The limits of the claim's next attempt.
    @inline(__always)
    func effort(of record: ClaimRecord) -> AcquireEffort {
        guard let lookupLimit else { return record.effort }
        return record.effort.outlastingLookup(until: lookupLimit)
    }

    /// Clears the backoff and the error, since the server has replied.
    mutating func reset() {
        attempt.advance()
        backoff = nil
        refusal = nil
    }
}

extension QueueClient {
    /// Handles an error of the request for a lock, or of connecting for it. Returns when the request is to be retried.
    func retryAsking(
        after error: any Error,
        _ record: ClaimRecord,
        on store: any QueueStore,
        _ retries: inout AcquireRetries
    ) async throws {
        if record.mayBeStored { retries.attempt.advance() }
        if retries.lookupLimit == nil, let limit = lookupLimit(after: error, record, on: store) {
            retries.lookupLimit = limit
            return
        }
        // If the server refused the previous attempt, that refusal is the error to report, and not a timeout.
        let isRefused = retries.refusal.map { !($0 is RequestFailure) } ?? false
        if !isRefused, let timeout = timeout(after: error, record, on: store) { throw timeout }
        try await retry(after: error, record, on: store, &retries)
    }

    /// Decides whether to retry after an error, and sleeps for the backoff if the error calls for one.
    ///
    /// - Throws: The translated error if no retry is allowed; or a cancellation.
    func retry(
        after error: any Error,
        _ record: ClaimRecord,
        on store: any QueueStore,
        _ retries: inout AcquireRetries
    ) async throws {
        // The previous error, such as a refusal by the server, tells the user more than "no answer in time".
        let cause = error as? RequestFailure == .overdue ? retries.refusal ?? error : error
        retries.refusal = cause
        let effort = retries.effort(of: record)
        let reason = store.translate(cause, of: record)
        if isClosed { throw LockError.closed(store: label) }
        try record.interruption.check()
        switch store.classify(error, of: record).retry {
        case .never: throw reason
        case .untilAnswered: if !effort.mayRepeat(at: clock.now) { throw reason }
        case .whenConnected: if !effort.isPatient(at: clock.now) { throw reason }
        case .afterPauseIfLimited:
            guard effort.end != nil else { throw reason }
            try await pause(or: reason, effort, &retries)
        case .afterPause(let warns):
            if warns, effort.isPatient(at: clock.now), isTimeToWarn(refusedSince: effort.start) {
                logger.warning("waiting for the store: \(reason)")
            }
            try await pause(or: reason, effort, &retries)
        }
    }

    /// Until when a request without a wait goes on after this error; `nil` unless a slow DNS lookup may be its cause.
    private func lookupLimit(after error: any Error, _ record: ClaimRecord, on store: any QueueStore)
        -> LeaseClock.Instant?
    {
        guard !record.mayWait, case LockError.unreachable = store.translate(error, of: record) else { return nil }
        return lookups.limit(ofRequestAt: record.effort.start)
    }

    /// Limits warnings: none in the first two seconds of an acquire, and at most one a minute for the whole client.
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

    /// Sleeps for the next backoff, or throws `reason` if the caller's wait would end before that.
    private func pause(or reason: any Error, _ effort: AcquireEffort, _ retries: inout AcquireRetries) async throws {
        var backoff = retries.backoff ?? Backoff(random: random)
        let pause = backoff.next()
        retries.backoff = backoff
        guard effort.isPatient(at: clock.now.advanced(by: pause)) else { throw reason }
        try await clock.sleep(for: pause)
    }

    /// Tells a timeout from an outage. Returns `LockError.timedOut` if a reply is overdue at the end of the wait
    /// although the server is responsive, and otherwise `nil`. The rule is
    /// ``AcquireEffort/timeout(of:_:wasBlocked:at:lastAnswer:requests:)``.
    func timeout(
        after error: any Error,
        _ record: ClaimRecord,
        on store: any QueueStore,
        _ contention: Contention = Contention()
    ) -> LockError? {
        guard error as? RequestFailure == .overdue else { return nil }
        return record.effort.timeout(
            of: record.name,
            contention,
            wasBlocked: record.wasBlocked,
            at: clock.now,
            lastAnswer: store.lastAnswer(for: record),
            requests: state.withLock { $0.records.count - $0.records.holderCount }
        )
    }
}
