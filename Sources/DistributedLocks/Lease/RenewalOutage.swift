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

    private var failing: Set<OwnerID> = []
    private var causes: Set<Cause> = []
    private var recovered = 0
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

    /// Notes a lease that was renewed, or has ended. If that ends the outage, it returns how many leases have survived.
    mutating func remove(_ owner: OwnerID, isRenewed: Bool) -> Int? {
        guard !failing.isEmpty, failing.remove(owner) != nil else { return nil }
        if isRenewed { recovered += 1 }
        guard failing.isEmpty else { return nil }
        return exchange(&self, with: RenewalOutage()).recovered
    }
}
