package import DistributedLocks

/// What a store supplies to its ``QueueClient``: its requests, and its way to notice a loss.
///
/// A request names its owner, so a second copy changes nothing. Errors are those of the store's driver, unless stated
/// otherwise. The client holds no lock during these calls, and keeps no reference to the store.
package protocol QueueStore: AnyObject, Sendable {
    // MARK: Connection

    /// Whether there is a connection to the server of the lock at this moment.
    func isConnected(for record: ClaimRecord) -> Bool

    /// When that connection has last delivered an answer; `nil` without one.
    func lastAnswer(for record: ClaimRecord) -> LeaseClock.Instant?

    /// Waits for that connection.
    func connect(for record: ClaimRecord, _ wait: ConnectionWait) async throws

    // MARK: Acquiring

    /// Takes the lock, or joins its queue.
    func ask(_ record: ClaimRecord, _ attempt: QueueAttempt, until deadline: LeaseClock.Instant) async throws
        -> QueueAnswer

    /// What must confirm each grant before it counts; `nil` if the server's own answer is enough.
    var grantConfirmer: (any GrantConfirming)? { get }

    /// Gives up a wait. Returns what was in the claim's way, if it still waited.
    func withdraw(_ record: ClaimRecord, until deadline: LeaseClock.Instant) async throws -> Contention?

    /// Confirms the waiters.
    var heartbeats: any HeartbeatSending { get }

    /// What an error of an acquire means for a retry.
    func classify(_ error: any Error, of record: ClaimRecord) -> QueueRefusal

    /// The error for users.
    func translate(_ error: any Error, of record: ClaimRecord) -> any Error

    // MARK: Holding

    /// Begins to watch a holder; a loss goes to ``QueueClient/lose(_:_:)``. The hold may have ended already.
    func holdBegan(_ record: ClaimRecord)

    /// Stops watching a holder. Not called for a loss that the store itself has reported.
    func holdEnded(_ record: ClaimRecord)

    // MARK: Releasing

    /// Releases a claim in any phase, now or after a delay. Its errors are those for users.
    func sendRelease(of claim: LockClaim, keptFor kept: Duration?) async throws -> ClaimRemoval

    /// The same while the store closes: only if there is a connection. Returns whether it was answered.
    func sendLastRelease(of claim: LockClaim, keptFor kept: Duration?, until deadline: LeaseClock.Instant) async -> Bool
}

extension QueueStore {
    package var grantConfirmer: (any GrantConfirming)? { nil }
}

/// A store whose grants count only after a further request, such as one that waits for replicas.
package protocol GrantConfirming: AnyObject, Sendable {
    /// Makes sure that a grant will last. Returns it with a new lease; `nil` if the server no longer has the claim.
    func confirm(_ grant: ServerGrant, of record: ClaimRecord, since start: LeaseClock.Instant) async throws
        -> ServerGrant?
}
