import Synchronization

/// The lock files that a session keeps open, so that a busy name costs no `open`.
final class LockFileCache: Sendable {
    private struct Entry {
        let file: LockFile
        var lastUse: UInt64
    }

    private struct State {
        var entries: [LockName: Entry] = [:]
        var uses: UInt64 = 0
        /// Files that are watched, which stay open although they are not used; up to a limit.
        var watched: [LockName: LockFile] = [:]
    }

    private let state = Mutex(State())
    private let limit: Int

    /// Makes a cache of up to `limit` files; the least recently used one goes first.
    init(limit: Int) {
        self.limit = limit
    }

    /// The open file of `name`.
    subscript(name: LockName) -> LockFile? {
        state.withLock { state in
            guard let index = state.entries.index(forKey: name) else { return nil }
            state.uses += 1
            state.entries.values[index].lastUse = state.uses
            return state.entries.values[index].file
        }
    }

    /// Keeps `file`, unless another one has been kept for the name meanwhile.
    ///
    /// - Returns: The file that is kept, and the file that was evicted for it.
    func keep(_ file: LockFile, for name: LockName) -> (kept: LockFile, evicted: LockFile?) {
        state.withLock { state in
            if let known = state.entries[name] { return (known.file, nil) }
            var evicted: LockFile?
            if state.entries.count >= limit, let oldest = state.entries.min(by: { $0.value.lastUse < $1.value.lastUse })
            {
                evicted = oldest.value.file
                state.entries[oldest.key] = nil
            }
            state.uses += 1
            state.entries[name] = Entry(file: file, lastUse: state.uses)
            return (file, evicted)
        }
    }

    /// The number of uses so far.
    var uses: UInt64 { state.withLock { $0.uses } }

    /// Whether no file is open.
    var isEmpty: Bool { state.withLock { $0.entries.isEmpty } }

    /// Removes and returns the files whose last use came before ``uses`` reached `mark`.
    func take(unusedSince mark: UInt64) -> [LockFile] {
        state.withLock { state in
            let unused = state.entries.filter { $0.value.lastUse <= mark }
            for name in unused.keys { state.entries[name] = nil }
            return unused.values.map(\.file)
        }
    }

    /// Removes all files, and returns those that were not only watched.
    func takeAll() -> [LockFile] {
        state.withLock { $0.watched = [:] }
        return take(unusedSince: .max)
    }

    /// Keeps the file of `name`, if it is open, until ``unwatch(_:)``, or until the process needs the descriptor.
    func watch(_ name: LockName) {
        state.withLock { state in
            if state.watched.count < limit { state.watched[name] = state.entries[name]?.file }
        }
    }

    /// The file of `name` that is watched.
    func watched(_ name: LockName) -> LockFile? { state.withLock { $0.watched[name] } }

    /// Ends the watch of the file of `name`.
    func unwatch(_ name: LockName) {
        state.withLock { _ = $0.watched.removeValue(forKey: name) }
    }

    /// Removes `file`, which no longer exists.
    func drop(_ file: LockFile, for name: LockName) {
        state.withLock { state in
            if state.entries[name]?.file === file { state.entries[name] = nil }
        }
    }

    /// Removes all files; a file in use is closed after its last use.
    func clear() {
        state.withLock { ($0.entries, $0.watched) = ([:], [:]) }
    }
}
