/// Tells from successive statuses whether the holder of a lock is alive: a value without I/O.
///
/// A store shows a holder that has died until its lease ends. So only a renewal, or a hold that outlasts a lease, proves
/// that it lives.
struct LifeCheck: Sendable {
    /// Kubernetes tells times only to a second, and shows a second as left until it removes the holder.
    private static let precision = Duration.seconds(1)
    /// Stores need a moment to notice the end of a lease.
    private static let slack = Duration.seconds(5)
    /// Kubernetes keeps a holder for this long beyond the time that it shows, since clocks differ.
    private static let margin = Duration.seconds(10)

    private let leaseTime: Duration
    /// The latest time at which the lease ends, unless it is renewed.
    private var expiry: LeaseClock.Instant?
    /// When a holder that has died is certainly gone.
    private var end: LeaseClock.Instant?

    /// `leaseTime` is the usual one, for a store that does not show how long a lease lasts.
    init(leaseTime: Duration) {
        self.leaseTime = leaseTime
    }

    /// Takes a status that still has the holder, with the time that is left of its lease.
    mutating func provesLife(remaining: Duration?, asked: LeaseClock.Instant, answered: LeaseClock.Instant) -> Bool {
        // The lock of such a store ends with its process.
        guard leaseTime > .zero else { return true }
        let end = end ?? answered.advanced(by: max(remaining.map { $0 + Self.margin } ?? .zero, leaseTime) + Self.slack)
        self.end = end
        guard let remaining, remaining > Self.precision else { return end <= asked }
        let expiry = expiry ?? answered.advanced(by: remaining)
        self.expiry = expiry
        return end <= asked || expiry.duration(to: asked.advanced(by: remaining)) > Self.precision * 2
    }
}
