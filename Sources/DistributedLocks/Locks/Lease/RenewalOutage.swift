/// The leases of a service whose renewals fail, so that an outage is logged once for each cause: a value without I/O.
struct RenewalOutage: Sendable {
    /// An error without its text, which may name the lock.
    private enum Cause: Hashable {
        case noAnswer
        case denied
        case refused(LockError.Cause?)

        init(_ error: LockError?) {
            switch error {
            case nil, .unreachable: self = .noAnswer
            case .denied: self = .denied
            case let error?: self = .refused(error.cause)
            }
        }
    }

    private enum Loss: Hashable {
        case expiry(Cause)
        case other(LossReason)
    }

    /// What became of the failing leases.
    struct Summary {
        var recovered = 0
        var lost = 0
    }

    private var failing: Set<OwnerID> = []
    private var causes: Set<Cause> = []
    private var losses: Set<Loss> = []
    private var summary = Summary()
    /// When the last of the failing leases expires.
    private var end: LeaseClock.Instant?

    /// Notes a failing lease. Returns whether its cause is new in this outage.
    mutating func add(
        _ owner: OwnerID,
        _ error: LockError?,
        until expiry: LeaseClock.Instant,
        at now: LeaseClock.Instant
    )
        -> Bool
    {
        // Two threads can report the changes of a lease out of order. Its entry must not hide later outages.
        if let end, end < now { self = RenewalOutage() }
        end = max(end ?? expiry, expiry)
        failing.insert(owner)
        return causes.insert(Cause(error)).inserted
    }

    /// Notes a lost lease. Returns whether this outage has already cost another one for the same cause.
    mutating func addLoss(_ owner: OwnerID, _ reason: LossReason, _ error: LockError?) -> Bool {
        guard failing.contains(owner) else { return false }
        summary.lost += 1
        let loss: Loss = reason.isExpiry ? .expiry(Cause(error)) : .other(reason)
        return !losses.insert(loss).inserted
    }

    /// Notes a lease that was renewed, or has ended. If that ends the outage, it returns the summary.
    mutating func remove(_ owner: OwnerID, isRenewed: Bool) -> Summary? {
        guard !failing.isEmpty, failing.remove(owner) != nil else { return nil }
        if isRenewed { summary.recovered += 1 }
        guard failing.isEmpty else { return nil }
        return exchange(&self, with: RenewalOutage()).summary
    }
}
