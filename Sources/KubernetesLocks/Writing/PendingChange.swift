import DistributedLocks
import NetworkSupport

/// A change of a Lease that waits in a ``WriterMachine``, with the state of its retries and its timeout.
///
/// The change remembers whether a reply to one of its writes was lost, so that its caller can learn that it may be
/// stored.
struct PendingChange: Sendable {
    enum Stage {
        /// Waits for the next attempt. The read of the current one may have begun before the change was submitted.
        case queued
        /// Part of the current attempt, which has not sent a write yet.
        case attempted
        /// Part of the write in flight.
        case writing
    }

    let id: UInt64
    let purpose: ChangePurpose
    var change: any AnyLeaseChange
    var stage = Stage.queued
    /// Whether the change has altered the annotation in the current attempt.
    var hasEffect = false
    private(set) var hasLostReply = false
    private let start: LeaseClock.Instant
    private let timeout: Duration
    private var timeoutEnd: LeaseClock.Instant
    private var retries: RetryPolicy
    /// Why the last attempt has failed. `nil` after a conflict, and for a waiter that was only held up by the client's
    /// own backlog: neither is a failure of the server.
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

    /// When the change fails with ``timeoutError``; `nil` if it has no deadline at the moment.
    var deadline: LeaseClock.Instant? {
        if case .waiting(_, let end) = purpose { return end }
        // A write in flight has a timeout of its own. A caller that left before its reply could leave a claim behind.
        return purpose.strictDeadline ?? (stage == .writing ? nil : timeoutEnd)
    }

    var timeoutError: any Error { lastError ?? RequestFailure.overdue }

    /// Whether the requests of a waiter have failed for long enough to log a warning.
    func isWorthWarning(at now: LeaseClock.Instant) -> Bool {
        guard case .waiting = purpose else { return false }
        return retries.failingTime(at: now) > .seconds(2)
    }

    /// Queues the change again, since another client's write comes first. The server works, so earlier failures are
    /// forgotten, and a renewal gets more time.
    mutating func requeue(at now: LeaseClock.Instant) {
        stage = .queued
        lastError = nil
        retries.reset()
        guard case .renewal(let limit) = purpose else { return }
        timeoutEnd = max(timeoutEnd, min(now.advanced(by: timeout), start.advanced(by: limit)))
    }

    /// Records a failed attempt, and returns when to retry; `nil` if the failure is final.
    mutating func failed(_ failure: APIFailure, at now: LeaseClock.Instant) -> LeaseClock.Instant? {
        if stage == .writing, failure.mayTakeEffect {
            hasLostReply = true
            change.replyWasLost()
        }
        stage = .queued
        lastError = failure.error
        if case .waiting = purpose, failure.kind == .backlog { lastError = nil }
        // `LockService` retries a release after an outage, but not after a denial. This denial may be temporary.
        if case .release = purpose, failure.kind == .unauthorized {
            lastError = failure.error.asOutage
        }
        return retries.retryTime(after: failure, at: now)
    }
}
