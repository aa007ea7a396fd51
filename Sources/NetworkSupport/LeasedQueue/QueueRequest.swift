package import DistributedLocks

/// The requests of one acquire, as a store sends them; see ``QueueClient/acquire(_:by:)``.
///
/// A request names its owner, so a second copy changes nothing. Errors are those of the store's driver.
package protocol QueueRequest: AnyObject, Sendable {
    /// Whether there is a connection to the server of the lock at this moment.
    var isConnected: Bool { get }
    /// When that connection has last delivered an answer; `nil` without one.
    var lastAnswer: LeaseClock.Instant? { get }
    /// Whether a grant counts only after ``confirm(_:since:)``.
    var needsConfirmation: Bool { get }

    /// Waits for a connection to the server of the lock.
    func connect(_ wait: ConnectionWait) async throws

    /// Takes the lock, or joins its queue.
    func ask(_ attempt: QueueAttempt, until deadline: LeaseClock.Instant) async throws -> QueueAnswer

    /// Makes sure that a grant will last. Returns it with a new lease; `nil` if the server no longer has the claim.
    func confirm(_ grant: ServerGrant, since start: LeaseClock.Instant) async throws -> ServerGrant?

    /// Gives the claim back. Returns what was in its way, if it still waited.
    func withdraw(until deadline: LeaseClock.Instant) async throws -> Contention?

    /// Enters the holder.
    func hold(_ grant: ServerGrant) throws(LockError) -> HolderSignals

    /// The acquire has thrown an error. With `isUntouched` none of its requests was carried out.
    func failed(isUntouched: Bool)

    /// What an error means for a retry.
    func classify(_ error: any Error) -> QueueRefusal

    /// The error for users.
    func translate(_ error: any Error) -> any Error
}

extension QueueRequest {
    /// The server's own answer is enough.
    package var needsConfirmation: Bool { false }

    /// The grant as it is.
    package func confirm(_ grant: ServerGrant, since start: LeaseClock.Instant) -> ServerGrant? { grant }
}

/// What the earlier attempts of a ``QueueRequest`` have found.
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

/// The answer of a server to a ``QueueRequest``.
package enum QueueAnswer: Sendable {
    case granted(ServerGrant)
    case queued(QueuedClaim)
    /// Another claim holds the lock, or waits for it, and the request was not to wait.
    indirect case busy(Contention)
    /// The server has changed nothing, and the request has to be sent again in another form.
    case declined(queuedAt: Int64)
    /// The claim was given back before this request reached the server.
    case withdrawn
    /// The name is in use as a semaphore with another number of permits.
    case otherLimit(Int)
}

/// A claim that a ``QueueClient`` has admitted.
package final class QueuedClaim: Sendable {
    let slot: WaitSlot<ServerGrant>
    let contention: Contention
    /// See ``Claimant/queuedAt``.
    let queuedAt: Int64

    init(slot: WaitSlot<ServerGrant>, contention: Contention, queuedAt: Int64) {
        (self.slot, self.contention, self.queuedAt) = (slot, contention, queuedAt)
    }
}

/// What the error of a ``QueueRequest`` means for a retry.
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
