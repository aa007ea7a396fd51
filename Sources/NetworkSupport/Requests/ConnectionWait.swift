package import DistributedLocks

/// How long a request waits for a connection.
package enum ConnectionWait: Hashable, Sendable {
    /// Until every address has been tried, but no longer than until the instant.
    case oneRound(until: LeaseClock.Instant)
    /// Until the instant; but if the client has never been connected, until every address has been tried.
    case usual(until: LeaseClock.Instant)
    /// Until the instant, however often every address fails in a way that can pass.
    case patient(until: LeaseClock.Instant)
    /// For ever; but if the client has never been connected, only for the time that the configuration sets for that.
    case unlimited
}
