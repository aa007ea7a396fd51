public import Logging

/// A store that a URL names, not opened yet.
public struct NamedStore: Sendable {
    /// The URL in full, without a password: another process with the same files and environment variables finds the
    /// same store with it.
    public let url: String
    package let hasWrittenPassword: Bool
    package let isMissing: @Sendable () -> Bool
    /// Opens the store. Each call opens another client of it.
    public let open: @Sendable (Logger) throws(LockError) -> any LockStore
    /// The checks that this kind of store has for ``diagnose(_:)``; `nil` if it has none of its own.
    public var checks: (@Sendable (Checkup) async -> [Finding])?
    /// Opens the store with a closure in place of its ``StoreKind/passwordVariable``; `nil` if it takes none.
    package var openWithPassword: (@Sendable (PasswordProvider, Logger) throws(LockError) -> any LockStore)?

    /// Describes a store.
    ///
    /// - Parameters:
    ///   - url: The URL in full, without a password.
    ///   - hasWrittenPassword: Whether the password is written in the user's URL, and so visible to its readers.
    ///   - isMissing: Whether the store has not been created yet, so that it holds no locks.
    ///   - open: Opens a new client of the store.
    public init(
        url: String,
        hasWrittenPassword: Bool = false,
        isMissing: @escaping @Sendable () -> Bool = { false },
        open: @escaping @Sendable (Logger) throws(LockError) -> any LockStore
    ) {
        self.url = url
        self.hasWrittenPassword = hasWrittenPassword
        self.isMissing = isMissing
        self.open = open
    }
}
