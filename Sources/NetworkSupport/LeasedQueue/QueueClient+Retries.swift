import DistributedLocks
import Logging
import Synchronization

/// What one acquire knows of its attempts.
struct AcquireRetries {
    var attempt = QueueAttempt()
    /// Made by the first pause since the last answer.
    fileprivate var backoff: Backoff?
    /// The error of the last attempt.
    fileprivate var refusal: (any Error)?

    /// The server has answered.
    mutating func reset() {
        attempt.advance()
        backoff = nil
        refusal = nil
    }
}

extension QueueClient {
    /// A request for the lock has failed, or has got no connection. Returns when it is to be retried.
    func retryAsking(
        after error: any Error,
        _ record: ClaimRecord,
        on store: any QueueStore,
        _ retries: inout AcquireRetries
    ) async throws {
        if record.mayBeStored { retries.attempt.advance() }
        let isRefused = retries.refusal.map { !($0 is RequestFailure) } ?? false
        if !isRefused, let timeout = timeout(after: error, record, on: store) { throw timeout }
        try await retry(after: error, record, on: store, &retries)
    }

    /// Pauses before a retry.
    ///
    /// - Throws: The error for users if this was the last attempt; or a cancellation.
    func retry(
        after error: any Error,
        _ record: ClaimRecord,
        on store: any QueueStore,
        _ retries: inout AcquireRetries
    ) async throws {
        // The last refusal of the server says more than an overdue answer.
        let cause = error as? RequestFailure == .overdue ? retries.refusal ?? error : error
        retries.refusal = cause
        let effort = record.effort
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

    private func pause(or reason: any Error, _ effort: AcquireEffort, _ retries: inout AcquireRetries) async throws {
        var backoff = retries.backoff ?? Backoff(random: random)
        let pause = backoff.next()
        retries.backoff = backoff
        guard effort.isPatient(at: clock.now.advanced(by: pause)) else { throw reason }
        try await clock.sleep(for: pause)
    }

    /// See ``AcquireEffort/timeout(of:_:wasBlocked:at:lastAnswer:requests:)``.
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
