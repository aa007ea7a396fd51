import DistributedLocks
import NetworkSupport

/// A change in a ``WriterMachine``, with its retries and its timeout.
struct PendingChange: Sendable {
    enum Stage {
        /// It came after the present attempt had begun, so that attempt's read may be too old for it.
        case queued
        case attempted
        /// It is part of the write in flight.
        case writing
    }

    let id: UInt64
    let purpose: ChangePurpose
    var change: any AnyLeaseChange
    var stage = Stage.queued
    /// Whether it has changed the annotation in the present attempt.
    var hasEffect = false
    private(set) var hasLostReply = false
    private let start: LeaseClock.Instant
    private let timeout: Duration
    private var timeoutEnd: LeaseClock.Instant
    private var retries: RetryPolicy
    /// Why the last attempt has failed, unless that was a conflict, or the backlog before a waiter.
    private var lastError: LockError?

    init(
        _ change: any AnyLeaseChange,
        id: UInt64,
        _ purpose: ChangePurpose,
        timeout: Duration,
        random: RandomSource,
        at now: LeaseClock.Instant
    ) {
        self.change = change
        self.id = id
        self.purpose = purpose
        self.timeout = timeout
        start = now
        timeoutEnd = now.advanced(by: timeout)
        retries = RetryPolicy(isPatient: purpose.isPatient, random: random)
    }

    /// When it fails with ``timeoutError``; `nil` if it has no deadline at the moment.
    var deadline: LeaseClock.Instant? {
        if case .waiting(_, let end) = purpose { return end }
        // A write in flight has a timeout of its own. A caller that left before its reply could leave a claim behind.
        return purpose.strictDeadline ?? (stage == .writing ? nil : timeoutEnd)
    }

    var timeoutError: any Error { lastError ?? RequestFailure.overdue }

    /// Whether a waiter has been refused for long enough to log it.
    func isWorthWarning(at now: LeaseClock.Instant) -> Bool {
        guard case .waiting = purpose else { return false }
        return retries.failingTime(at: now) > .seconds(2)
    }

    /// The server works, but another client's write comes first.
    mutating func wasPassed(at now: LeaseClock.Instant) {
        stage = .queued
        lastError = nil
        retries.reset()
        guard case .renewal(let limit) = purpose else { return }
        timeoutEnd = max(timeoutEnd, min(now.advanced(by: timeout), start.advanced(by: limit)))
    }

    /// Returns when to retry; `nil` if the failure is final.
    mutating func failed(_ failure: APIFailure, at now: LeaseClock.Instant) -> LeaseClock.Instant? {
        if stage == .writing, failure.mayTakeEffect {
            hasLostReply = true
            change.replyWasLost()
        }
        stage = .queued
        lastError = failure.error
        if case .waiting = purpose, failure.kind == .backlog { lastError = nil }
        // The service retries a release through an outage, but not after a denial.
        if case .release = purpose, failure.kind == .unauthorized {
            lastError = failure.error.asOutage
        }
        return retries.retryTime(after: failure, at: now)
    }
}
