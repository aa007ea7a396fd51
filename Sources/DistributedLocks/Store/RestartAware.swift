/// The facet of a store whose server can return from a crash with older data, or with none.
package protocol RestartAware: LockStore {
    /// For how long such a server grants nothing; `nil` if it grants at once.
    var restartGrace: Duration? { get }

    /// The time until that grace ends for a name; zero outside a grace.
    func remainingGrace(of name: LockName) async throws -> Duration

    /// Whether the store got a new connection within this time, while it had claims.
    func hasReconnected(within time: Duration) -> Bool
}

extension LockStore {
    /// This store, if it has a restart grace.
    var withRestartGrace: (any RestartAware)? {
        guard let store = self as? any RestartAware, store.restartGrace != nil else { return nil }
        return store
    }
}
