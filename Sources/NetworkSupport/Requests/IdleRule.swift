package import DistributedLocks

/// When a connection that has been idle is replaced: a value without I/O.
///
/// A gateway may have forgotten such a connection, and then drops its packets silently. Keepalives do not help a
/// process that was frozen. So the first request gets only half of the timeout, and the rest is for a new connection.
package struct IdleRule: Sendable {
    /// Longer than the time between the renewals of a holder, or the heartbeats of a waiter.
    package static let idleTime = Duration.seconds(15)

    private let silenceLimit: Duration

    package init(requestTimeout: Duration) { silenceLimit = requestTimeout / 2 }

    /// When to give up a connection that stays silent after a request; `nil` if the connection was not idle.
    package func deadline(sent: LeaseClock.Instant, lastAnswer: LeaseClock.Instant?) -> LeaseClock.Instant? {
        guard let lastAnswer, lastAnswer.advanced(by: Self.idleTime) < sent else { return nil }
        return sent.advanced(by: silenceLimit)
    }
}
