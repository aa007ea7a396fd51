package import DistributedLocks

/// What is in the way of a claim.
package struct Blocker: Hashable, Sendable {
    /// Whether the holders will hand the lock over. Another program does not, and neither does a holder that has left
    /// the end to the server.
    package let handsOver: Bool
    /// After how long the first waiter asks again, since a lease may end then; `nil` if no lease does.
    package let remaining: Duration?
    /// The holders.
    package let holders: [Holder]
    /// The time between heartbeats, if the store sets it.
    package var heartbeatInterval: Duration?
    /// Whether the server grants no lock for the ``remaining`` time.
    package var isPaused = false

    package init(handsOver: Bool, remaining: Duration?, holders: [Holder]) {
        (self.handsOver, self.remaining, self.holders) = (handsOver, remaining, holders)
    }
}

/// The answer to a heartbeat.
package struct HeartbeatAnswer: Sendable {
    /// What has become of one waiter.
    package enum Place: Hashable, Sendable {
        /// It waits, with so many ahead.
        case queued(ahead: Int)
        /// It has been granted.
        case granted(FencingToken)
    }

    /// What is in the way, without the names of the holders.
    package let blocker: Blocker
    /// The places, in the order of the request.
    package let places: [Place]

    package init(blocker: Blocker, places: [Place]) {
        (self.blocker, self.places) = (blocker, places)
    }
}
