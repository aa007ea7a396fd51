package import DistributedLocks

/// The server-specific half of a store with a queue on its server. ``QueueClient`` has the shared logic (retries,
/// waiting, closing), and calls these methods to send requests and to watch holders for a loss.
///
/// Requests must be idempotent, since the client retries them: each names its claim's owner ID, so a second copy
/// changes nothing. Methods throw the errors of the store's driver, unless stated otherwise. The client holds no mutex
/// while it calls these methods, and keeps no reference to the store.
package protocol QueueStore: AnyObject, Sendable {
    // MARK: Connection

    /// Whether there is a connection to the server of the lock at this moment.
    func isConnected(for record: ClaimRecord) -> Bool

    /// When that connection last delivered a reply; `nil` without a connection.
    func lastAnswer(for record: ClaimRecord) -> LeaseClock.Instant?

    /// Waits for that connection.
    func connect(for record: ClaimRecord, _ wait: ConnectionWait) async throws

    // MARK: Acquiring

    /// Sends one request that takes the lock, or joins its queue.
    func ask(_ record: ClaimRecord, _ attempt: QueueAttempt, until deadline: LeaseClock.Instant) async throws
        -> QueueAnswer

    /// What must confirm each grant before it counts; `nil` if the server's own reply is enough.
    var grantConfirmer: (any GrantConfirming)? { get }

    /// Releases a claim whose wait has timed out. Returns what blocked the claim, if it was still queued.
    func withdraw(_ record: ClaimRecord, until deadline: LeaseClock.Instant) async throws -> Contention?

    /// The sender of the heartbeats that keep waiters in the server's queue.
    var heartbeats: any HeartbeatSending { get }

    /// Decides whether an acquire is retried after this error, and whether it may have taken effect.
    func classify(_ error: any Error, of record: ClaimRecord) -> QueueRefusal

    /// Converts an error of the driver into the error that users see.
    func translate(_ error: any Error, of record: ClaimRecord) -> any Error

    // MARK: Holding

    /// Begins to watch a holder, and reports its loss to ``QueueClient/lose(_:_:)``. The hold may have ended already.
    func holdBegan(_ record: ClaimRecord)

    /// Stops watching a holder. Not called for a loss that the store itself has reported.
    func holdEnded(_ record: ClaimRecord)

    // MARK: Releasing

    /// Releases a claim in any phase, at once or after the delay `kept`. Throws errors that are already translated.
    func sendRelease(of claim: LockClaim, keptFor kept: Duration?) async throws -> ClaimRemoval

    /// Releases a claim while the store closes, but only if there is a connection. Returns whether the server replied.
    func sendLastRelease(of claim: LockClaim, keptFor kept: Duration?, until deadline: LeaseClock.Instant) async -> Bool
}

extension QueueStore {
    package var grantConfirmer: (any GrantConfirming)? { nil }
}

/// A store whose grants may count only after further steps, such as a wait for replicas.
package protocol GrantConfirming: AnyObject, Sendable {
    /// The grant, if it needs no further step.
    func accepted(_ grant: ServerGrant, of record: ClaimRecord) -> ServerGrant?

    /// Makes sure that work may begin under a grant. Returns the grant, perhaps with a renewed lease; `nil` if the
    /// server does not have the claim any more.
    func confirm(_ grant: ServerGrant, of record: ClaimRecord, since start: LeaseClock.Instant) async throws
        -> ServerGrant?
}
