import Synchronization

/// The sessions of this process. They report grants to each other directly, without a pipe and without waking the
/// thread that reads it.
enum LocalSessions {
    private struct Entry {
        weak var session: FileSession?
        /// ``Forks/count`` when the session was made. A forked process has only a copy of the session, without its
        /// waiters.
        let forks: Int
    }

    private static let entries = Mutex<[SessionID: Entry]>([:])

    /// Adds a session.
    static func add(_ session: FileSession) {
        entries.withLock { $0[session.id] = Entry(session: session, forks: Forks.count) }
    }

    /// Removes a session.
    static func remove(_ id: SessionID) {
        _ = entries.withLock { $0.removeValue(forKey: id) }
    }

    /// The session `id`, if it is one of this process.
    static subscript(id: SessionID) -> FileSession? {
        entries.withLock { entries in
            guard let entry = entries[id], entry.forks == Forks.count else { return nil }
            return entry.session
        }
    }
}
