package import DistributedLocks

// The values that a store and its `QueueClient` exchange during an acquire: what the next attempt must send, what the
// server has replied, and whether an error allows a retry. Unless a request has certainly had no effect, the client
// assumes that the server has the claim.

/// What the earlier attempts of an acquire pass on to the next one.
package struct QueueAttempt: Sendable {
    /// The queue position; 0 without one, and negative for the first attempt. Both facts share one machine word, so
    /// that a request that contains this value needs no allocation.
    private var place: Int64 = -1

    /// Whether the server has certainly not seen the claim.
    package var isFirst: Bool { place < 0 }
    /// The claim's queue position, as a time of the server in microseconds; 0 if it has none.
    package var queuedAt: Int64 { max(place, 0) }

    /// Records that the server may have seen the claim, and the claim's new queue position if there is one.
    mutating func advance(queuedAt time: Int64? = nil) { place = max(time ?? place, 0) }
}

/// A server's reply to an acquire.
package enum QueueAnswer: Sendable {
    case granted(ServerGrant)
    /// The claim waits. The store has already called ``QueueClient/admit(_:at:behind:ahead:sent:on:)``.
    case queued
    /// Another claim holds the lock, or waits for it, and the request was not to wait.
    indirect case busy(Contention)
    /// Nothing has changed on the server. The request must be sent again with this queue position, and the store may
    /// then choose another form for it.
    case declined(queuedAt: Int64)
    /// The claim was released before this request reached the server.
    case withdrawn
    /// The name is in use as a semaphore with another number of permits.
    case otherLimit(Int)
}

/// A store's classification of an error of an acquire: whether to retry, and whether the request may have taken effect.
package struct QueueRefusal: Sendable {
    /// When the request is sent again.
    package enum Retry: Sendable {
        case never
        /// At once, even shortly after the wait limit: the request may have taken effect, and the caller has to learn
        /// that.
        case untilAnswered
        /// With the next connection, while the caller waits.
        case whenConnected
        /// After a backoff, while the caller waits. With `warns`, a refusal that lasts is logged.
        case afterPause(warns: Bool)
        /// After a backoff, but only if the wait has a limit, since the cause may be permanent.
        case afterPauseIfLimited
    }

    let retry: Retry
    /// Whether the request has certainly had no effect.
    let isCertain: Bool

    package init(_ retry: Retry, isCertain: Bool) {
        (self.retry, self.isCertain) = (retry, isCertain)
    }

    /// Classifies an error that is not a server's reply. A client that has never been connected does not wait for a
    /// connection.
    package init(_ error: any Error, hasBeenConnected: Bool) {
        let reconnect = hasBeenConnected ? Retry.whenConnected : .never
        switch error {
        case RequestFailure.unanswered: self.init(.untilAnswered, isCertain: false)
        case RequestFailure.overdue, LockError.unreachable: self.init(reconnect, isCertain: false)
        case RequestFailure.notSent: self.init(reconnect, isCertain: true)
        case RequestFailure.refused, LockError.invalid: self.init(.never, isCertain: true)
        default: self.init(.never, isCertain: false)
        }
    }
}
