/// The further abilities of this package's stores. A store implements those that it has. For the others, the defaults do
/// what the core does for a store of another package.
package protocol StoreFacets: AnyObject, LockStore {
    // MARK: Waiting

    /// Whether an acquire ends with `CancellationError` when ``LockRequest/interruption`` is raised. It may still wait
    /// for a reply that is under way. Otherwise the core runs each acquire that may wait in a task, and cancels that.
    var isInterruptible: Bool { get }

    /// Whether it takes a *run*: several requests for one name, each sent without the answer to the one before it. It
    /// then honours ``LockRequest/turn`` for requests of this mode that may wait, and do not go next.
    func sendsRuns(of mode: LockMode) -> Bool

    /// Removes a waiting claim of any client from its queue, where ``LockStore/release(_:)`` reaches only the claims of
    /// the same store object. A client that still runs queues it again.
    func removeWaiter(_ claim: LockClaim) async throws

    // MARK: Releasing

    /// Whether it has ``release(_:reportingTo:)``.
    var releasesPromptly: Bool { get }

    /// Makes one attempt at ``LockStore/release(_:)``, without a task and without blocking. No cancellation can stop it.
    /// It is a fast path: the store may decline, and the caller then uses the ordinary release.
    ///
    /// - Parameters:
    ///   - claim: The claim.
    ///   - report: Called once, on any thread, perhaps before this function returns. It must not block.
    func release(_ claim: LockClaim, reportingTo report: @escaping @Sendable (PromptRelease) -> Void)

    // MARK: Reading

    /// The bytes of the note beside `name`; empty if there is none. It changes nothing, even in a store that has to
    /// write in order to learn the time for ``LockStore/note(of:)``.
    func noteBytes(of name: LockName) async throws -> [UInt8]

    /// Whether it has ``watch(_:onChange:)``, and should not be polled.
    var watchesChanges: Bool { get }

    /// Watches a name, or all names, for about a minute. Unlike a ``ChangeSignal`` it covers waiters, and writes nothing.
    ///
    /// Calls `onChange` when the watch has begun, and then for each change of a status other than an expiry.
    func watch(_ name: LockName?, onChange: @escaping @Sendable () -> Void) async throws

    // MARK: Servers that can be away

    /// How long a request without a time limit waits for a server.
    var connectWait: Duration { get }

    /// How long the reply to one request may take.
    var requestTimeout: Duration { get }

    /// Waits for a connection to the server of a name, as an acquire with this limit does. Sends nothing.
    ///
    /// - Throws: ``LockError`` at the limit, or at once if waiting does not help; `CancellationError`.
    func awaitConnection(for name: LockName, waitLimit: WaitLimit) async throws

    /// Until when a request that began at `start`, and has found no server, goes on because a DNS lookup is slow; `nil`
    /// if none is, or the time is up. An acquire does that by itself.
    func lookupLimit(ofRequestAt start: LeaseClock.Instant) -> LeaseClock.Instant?

    /// Whether a ``LockError/storeFailed(store:reason:)`` is part of a failover, and passes without an operator.
    func isPartOfFailover(_ failure: LockError) -> Bool

    /// The server that has a name now; `nil` if one server has all names, or if that is not known. Leases are renewed
    /// server by server, so that a silent one does not hold up the answers of the others.
    func server(of name: LockName) -> String?

    // MARK: Servers that can lose data

    /// Whether the store can return from a crash or a failover with older data, or with none.
    ///
    /// A lock survives that by a pause: the server grants nothing until its former holders have stopped. What has to last
    /// longer is written *durably*: the write returns only when the replicas and the disk have it.
    var canLoseData: Bool { get }

    /// The pause of the server of a name; `nil` if it grants locks. The caller waits for it, so it is logged.
    func pause(of name: LockName) async throws -> GrantPause?

    /// Whether the store got a new connection within this time, while it had claims.
    func hasReconnected(within time: Duration) -> Bool

    /// Throws if the server of a name could not keep such a write. For work that begins before the write.
    func checkDurability(of write: DurableWrite, beside name: LockName) async throws

    /// As ``LockStore/writeNote(_:under:keptFor:)``, but durably.
    func writeDurableNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool

    /// Tries to get a removal onto the disk, so that a crash does not bring a durable write back.
    func saveRemoval(of write: DurableWrite, beside name: LockName) async
}

/// How ``StoreFacets/release(_:reportingTo:)`` has ended.
package enum PromptRelease: Sendable {
    /// The store has carried out the release, and says whether it found the claim.
    case answered(ClaimRemoval)
    /// The claim is still in the store as it was: this case needs ``LockStore/release(_:)``.
    case declined
    /// The claim may be gone or not.
    case failed(any Error)
}

/// Something that must be remembered through a crash or a failover.
package enum DurableWrite: Hashable, Sendable {
    /// The mark of a job, or a sequence number.
    case note
    case detachedLease(ttl: Duration)
    case deferredRelease(delay: Duration)
}
