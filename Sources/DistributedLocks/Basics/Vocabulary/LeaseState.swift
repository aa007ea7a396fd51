/// Whether a lease may still be relied on.
public enum LeaseState: Hashable, Sendable {
    /// The lease is held, as far as the store has confirmed.
    case held
    /// Renewal is failing. The lease is still valid, but only until this instant unless a renewal gets through.
    case unconfirmed(until: LeaseClock.Instant)
    /// The holder has released the lease.
    case released
    /// The lease has ended for this reason, before its holder released it. It never comes back.
    case lost(LossReason)

    /// Whether the lease may be relied on: it is neither released nor lost.
    public var isValid: Bool {
        switch self {
        case .held, .unconfirmed: true
        case .released, .lost: false
        }
    }

    /// Why the lease was lost, if it was.
    package var lossReason: LossReason? {
        if case .lost(let reason) = self { reason } else { nil }
    }
}
