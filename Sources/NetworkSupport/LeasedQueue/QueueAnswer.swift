package import DistributedLocks

/// What the earlier attempts of an acquire have found.
package struct QueueAttempt: Sendable {
    /// Negative for the first attempt. It is one word, so that a request with it needs no allocation.
    private var place: Int64 = -1

    /// Whether the server has certainly not seen the claim.
    package var isFirst: Bool { place < 0 }
    /// See ``Claimant/queuedAt``.
    package var queuedAt: Int64 { max(place, 0) }

    /// The server may have seen the claim.
    mutating func advance(queuedAt time: Int64? = nil) { place = max(time ?? place, 0) }
}

/// The answer of a server to an acquire.
package enum QueueAnswer: Sendable {
    case granted(ServerGrant)
    /// The store has called ``QueueClient/admit(_:at:behind:ahead:sent:on:)``.
    case queued
    /// Another claim holds the lock, or waits for it, and the request was not to wait.
    indirect case busy(Contention)
    /// The server has changed nothing, and the request has to be sent again in another form.
    case declined(queuedAt: Int64)
    /// The claim was given back before this request reached the server.
    case withdrawn
    /// The name is in use as a semaphore with another number of permits.
    case otherLimit(Int)
}

/// What the error of an acquire means for a retry.
package struct QueueRefusal: Sendable {
    /// When the request is sent again.
    package enum Retry: Sendable {
        case never
        /// At once, even after the wait limit: it may have been carried out, and the caller has to learn that.
        case untilAnswered
        /// With the next connection, while the caller waits.
        case whenConnected
        /// After a pause, while the caller waits. With `warns`, a refusal that lasts is logged.
        case afterPause(warns: Bool)
        /// The same, but only with a wait limit: the cause may be there for good.
        case afterPauseIfLimited
    }

    let retry: Retry
    /// Whether the request was certainly not carried out.
    let isCertain: Bool

    package init(_ retry: Retry, isCertain: Bool) {
        (self.retry, self.isCertain) = (retry, isCertain)
    }

    /// Classifies an error that is no answer of a server. A client that has never been connected does not retry.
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
