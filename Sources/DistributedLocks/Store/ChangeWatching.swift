/// The facet of a store that should not be polled. Unlike a ``ChangeSignal`` it covers waiters, and writes nothing.
package protocol ChangeWatching: LockStore {
    /// Watches a name, or all names, for about a minute.
    ///
    /// Calls `onChange` when the watch has begun, and then for each change of a status other than an expiry.
    func watch(_ name: LockName?, onChange: @escaping @Sendable () -> Void) async throws
}
