/// The facet of a store whose servers can be away for a while.
package protocol Reconnecting: LockStore {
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
}
