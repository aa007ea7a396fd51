import DistributedLocks

/// What a change of a Lease is for. That decides its order, its retries and its timeout.
enum ChangePurpose: Hashable, Sendable {
    /// The arrival or the heartbeat of a waiter. It is retried for as long as the waiter waits.
    case waiting(OwnerID, until: LeaseClock.Instant?)
    /// A request that does not wait.
    case trying(OwnerID)
    /// The registration of an observer.
    case observing
    /// For that time, each conflict restarts its timeout.
    case renewal(competesFor: Duration)
    /// Any other change by a holder or an operator.
    case holding
    case downgrade
    /// A release or a withdrawal. It cancels the requests of its owner.
    case release(OwnerID, until: LeaseClock.Instant? = nil)

    /// The claim that it asks for.
    var requester: OwnerID? {
        switch self {
        case .waiting(let owner, _), .trying(let owner): owner
        default: nil
        }
    }

    var isRenewal: Bool { if case .renewal = self { true } else { false } }

    /// Whether it goes before the others, each of which may need a write of its own.
    var goesFirst: Bool {
        switch self {
        case .renewal, .holding: true
        default: false
        }
    }

    /// Whether it writes even if nothing changes, so that a late copy of an earlier write gets a conflict.
    var alwaysWrites: Bool {
        switch self {
        case .release, .downgrade: true
        default: false
        }
    }

    /// Whether a lease or a hand-over depends on it.
    var isUrgent: Bool { goesFirst || alwaysWrites }

    /// Whether it can wait for the end of a ``QuietPeriod``, if it changes no holder.
    var mayYield: Bool {
        switch self {
        case .waiting, .release: true
        default: false
        }
    }

    /// See ``RetryPolicy``.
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
