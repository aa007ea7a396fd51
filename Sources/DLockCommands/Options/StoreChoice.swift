import DistributedLocks
import LockStores

/// The store of a command.
struct StoreChoice {
    /// Where the store is named.
    enum Source: Hashable, Sendable {
        /// `--store`
        case argument
        /// `DLOCK_STORE`
        case variable
        /// The ``StoreFile`` of this machine.
        case file
        /// No place names a store: the locks are in the folder of this user on this machine.
        case nowhere
    }

    /// The end of a message about the URL in `DLOCK_STORE`.
    static let variableOrigin = " (from DLOCK_STORE)"

    let store: NamedStore
    /// The kind of store; `nil` for `local`, and for a folder that was named by its path.
    let kind: StoreKind?
    let source: Source
    /// The URL or path as it was written, with any password. Never print it.
    let text: String

    /// Whether no store was named.
    var isDefault: Bool { source == .nowhere }

    /// Whether the text names another store in each working directory.
    var isRelativeFolder: Bool {
        kind == nil && !text.isAbsolutePath && text.withoutUnseenEnds != StoreRegistry.local
    }

    /// What to add if the store denies access: `nil` unless an enclosing `dlock` may have removed the password.
    var passwordAdvice: String? {
        guard let kind, let variable = kind.passwordVariable else { return nil }
        let isInURL = store.hasWrittenPassword || text.contains("password-")
        guard !isInURL, EnvironmentVariable.value(of: variable) == nil else { return nil }
        return RemovedPassword.advice(for: variable, schemes: kind.schemes, environment: EnvironmentVariable.value)
    }

    /// Refuses a store in which locks would exclude no other process.
    func checkIsShared() throws(LockError) {
        guard kind?.isWithinProcess == true else { return }
        throw .invalid("locks in memory: end with this process; name a folder or a server as the store")
    }

    /// Refuses the default store for work that is usually shared with other machines or users, such as `a job`.
    func checkIsNamed(for work: String) throws(UnnamedStoreError) {
        if isDefault { throw .needed(for: work) }
    }
}
