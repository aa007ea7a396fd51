/// The facet of a store whose server can return from a crash with older data, or with none.
package protocol RestartAware: LockStore {
    /// Whether such a server grants nothing until the holders that it may have lost have stopped.
    var hasRestartGrace: Bool { get }

    /// The time until that grace ends for a name; zero outside a grace.
    func remainingGrace(of name: LockName) async throws -> Duration

    /// Whether the store got a new connection within this time, while it had claims.
    func hasReconnected(within time: Duration) -> Bool
}
