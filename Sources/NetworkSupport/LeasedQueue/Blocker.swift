package import DistributedLocks

/// A server's description of what keeps a queued claim from getting its lock.
///
/// A waiter (a queued claim) is normally woken by a message, when a release hands the lock over to it. No message comes
/// when a lease expires, or from a holder that does not hand over. So the client uses this value to decide when its
/// waiters must ask again.
package struct Blocker: Hashable, Sendable {
    /// Whether the holders will hand the lock over to the next waiter. A holder that uses another lock library will
    /// not, and neither will one whose release is deferred, since its lock just expires on the server.
    package let handsOver: Bool
    /// The time until a holder's lease may expire; `nil` if no lease expires. The first waiter asks again then.
    package let remaining: Duration?
    package let holders: [Holder]
    /// The time between heartbeats if the store dictates it; `nil` if the client derives it from the lease.
    package var heartbeatInterval: Duration?
    /// Whether the server grants no lock at all for the ``remaining`` time. The Redis store pauses like this while
    /// its server may have forgotten holders that still work.
    package var isPaused = false

    package init(handsOver: Bool, remaining: Duration?, holders: [Holder]) {
        (self.handsOver, self.remaining, self.holders) = (handsOver, remaining, holders)
    }
}

/// The server's reply to a heartbeat, the periodic request that keeps waiters in the queue of a lock.
package struct HeartbeatAnswer: Sendable {
    /// The state of one waiter on the server.
    package enum Place: Hashable, Sendable {
        /// The waiter is still queued, behind `ahead` other waiters.
        case queued(ahead: Int)
        /// The waiter holds the lock.
        case granted(FencingToken)
    }

    /// What blocks the waiters. Its list of holders may be empty, since heartbeats do not need it.
    package let blocker: Blocker
    /// One element for each waiter of the heartbeat, in the same order.
    package let places: [Place]

    package init(blocker: Blocker, places: [Place]) {
        (self.blocker, self.places) = (blocker, places)
    }
}
