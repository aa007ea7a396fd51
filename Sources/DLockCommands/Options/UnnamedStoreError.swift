import LockStores

/// No store is named, and the default folder would probably not exclude the processes that the user means.
enum UnnamedStoreError: ExitingError, Equatable {
    /// Work such as `a job` is usually shared with other machines or users.
    case needed(for: String)
    /// `DLOCK_STORE` is set but empty, as after a missing secret.
    case emptyVariable
    /// The enclosing `dlock` uses another store than the default folder.
    case nested

    private static let whenLocal = "if only this user on this machine takes part"
    private static let otherPlaces = "DLOCK_STORE or \(StoreFile.system.path) can name it too"

    var exitCode: Int32 { DLockExit.usage }

    var description: String {
        switch self {
        case .needed(let work):
            """
            no store is named, and \(work) needs one; name a shared store, as with --store redis://db1, or write \
            --store local \(Self.whenLocal). \(Self.otherPlaces); see 'dlock stores'
            """
        case .emptyVariable:
            """
            DLOCK_STORE is empty, so no store is named; set it to a shared store, such as redis://db1, or to local \
            \(Self.whenLocal)
            """
        case .nested:
            """
            no store is named, and the enclosing dlock does not use the default folder; write \
            --store "$DLOCK_HELD_STORE" for its store, or --store local \(Self.whenLocal)
            """
        }
    }

    /// The message for a program in Python or JavaScript, which has no `--store`.
    var messageForClients: String {
        guard self != .emptyVariable else { return description }
        let enclosing = self == .nested ? ". The store of the enclosing dlock is in DLOCK_HELD_STORE" : ""
        return """
            no store is named; name a shared store, as with Locks("redis://db1"), or write Locks("local") \
            \(Self.whenLocal). \(Self.otherPlaces)\(enclosing)
            """
    }
}
