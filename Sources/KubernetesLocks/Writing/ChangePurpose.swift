import DistributedLocks

/// Why a caller changes a Lease. ``WriterMachine`` derives the change's order, its retries and its timeout from that.
///
/// Changes by holders have priority over those by waiters, since a late renewal loses the lock.
enum ChangePurpose: Hashable, Sendable {
    /// The arrival or the heartbeat of a waiter. Retried until the end of the wait.
    case waiting(OwnerID, until: LeaseClock.Instant?)
    /// An acquire that does not wait.
    case trying(OwnerID)
    /// The registration of an observer.
    case observing
    /// The renewal of a lease. Each conflict restarts its timeout, up to `competesFor` after the submission.
    case renewal(competesFor: Duration)
    /// Any other change by a holder or an operator.
    case holding
    /// The change of a holder from exclusive to shared.
    case downgrade
    /// A release, or the withdrawal of a waiter. Cancels the pending acquires and heartbeats of its owner.
    case release(OwnerID, until: LeaseClock.Instant? = nil)

    /// The owner of the claim that the change asks for; `nil` if it is no acquire or heartbeat.
    var requester: OwnerID? {
        switch self {
        case .waiting(let owner, _), .trying(let owner): owner
        default: nil
        }
    }

    var isRenewal: Bool { if case .renewal = self { true } else { false } }

    /// Whether the change is queued ahead of the others, each of which may need a write of its own.
    var goesFirst: Bool {
        switch self {
        case .renewal, .holding: true
        default: false
        }
    }

    /// Whether the change is written even without an effect, so that a late copy of an earlier write gets a conflict.
    var alwaysWrites: Bool {
        switch self {
        case .release, .downgrade: true
        default: false
        }
    }

    /// Whether a lease or a hand-over depends on the change.
    var isUrgent: Bool { goesFirst || alwaysWrites }

    /// Whether the change can wait for the end of a ``QuietPeriod``, provided that it changes no holder.
    var mayYield: Bool {
        switch self {
        case .waiting, .release: true
        default: false
        }
    }

    /// Whether the caller would rather wait than fail when the server denies a request; see ``RetryPolicy``.
    var isPatient: Bool {
        switch self {
        case .waiting, .release: true
        default: false
        }
    }

    /// The caller's own deadline, which also ends the wait for a write in flight.
    var strictDeadline: LeaseClock.Instant? {
        switch self {
        case .waiting(_, let end), .release(_, let end): end
        default: nil
        }
    }
}
