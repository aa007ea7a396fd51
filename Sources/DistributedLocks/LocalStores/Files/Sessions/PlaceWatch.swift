import SystemCLibrary

/// Has the kernel report when the session's files, the directories above them, or a watched lock file are removed or
/// moved: `inotify` on Linux. On other systems, and if the system allows no more watches, ``Inspection`` checks at
/// intervals.
struct PlaceWatch {
    /// A file or directory that may no longer be in its place.
    enum Change: Hashable {
        case session
        /// The lock file is not where it was.
        case lock(LockName)
        /// The lock file has been touched, or removed while it is open somewhere.
        case attributes(LockName)
        /// The kernel has dropped events.
        case anything
    }

    private let session: FileSession
    private let queue: Descriptor
    private var meanings: [Int32: Change] = [:]
    private var watches: [LockName: Int32] = [:]
    /// Reports mounts and unmounts, after which the folder may be another one; `nil` without `/proc`.
    private let mounts: Descriptor?

    #if os(Linux) || os(Android)
        // The removal of an open file is reported as a change of its attributes.
        private static let ofFiles = UInt32(IN_DELETE_SELF | IN_MOVE_SELF | IN_ATTRIB | IN_DONT_FOLLOW)
        private static let ofDirectories = UInt32(IN_DELETE_SELF | IN_MOVE_SELF)

        /// Begins to watch the session's files and directories.
        ///
        /// - Returns: `nil` if the system allows no watch.
        init?(_ session: FileSession) {
            guard let queue = try? Descriptor.watchingFiles() else { return nil }
            self.session = session
            self.queue = queue
            mounts = try? Descriptor.open("/proc/self/mountinfo", O_RDONLY)
            for path in session.directory.placesToWatch {
                guard let watch = add(path, Self.ofDirectories) else { return nil }
                meanings[watch] = .session
            }
            for name in [SessionFileName.alive, .wake] {
                let path = session.directory.path(ofSession: name.of(session.id))
                guard let watch = add(path, Self.ofFiles) else { return nil }
                meanings[watch] = .session
            }
        }

        /// Watches the lock file of `name` from now on.
        ///
        /// - Returns: `false` if the system allows no more watches.
        mutating func add(_ name: LockName) -> Bool {
            guard watches[name] == nil else { return true }
            let path = session.directory.path(ofLock: LockFileName.encode(name))
            guard let watch = add(path, Self.ofFiles) else { return errno == ENOENT }
            watches[name] = watch
            meanings[watch] = .lock(name)
            // The waiters in it need a message if it is removed.
            session.cache.watch(name)
            return true
        }

        /// Ends the watch of the lock file of `name`.
        mutating func remove(_ name: LockName) {
            session.cache.unwatch(name)
            guard let watch = watches.removeValue(forKey: name) else { return }
            meanings[watch] = nil
            _ = queue.withNumber { inotify_rm_watch($0, watch) }
        }

        private func add(_ path: String, _ events: UInt32) -> Int32? {
            let watch = queue.withNumber { inotify_add_watch($0, path, events) }
            return watch >= 0 ? watch : nil
        }

        /// The changes since the last call.
        mutating func changes() -> Set<Change> {
            var result: Set<Change> = []
            for (watch, events) in queue.takeFileEvents() {
                if events & UInt32(IN_Q_OVERFLOW) != 0 { result.insert(.anything) }
                if case .lock(let name)? = meanings[watch], events == UInt32(IN_ATTRIB) {
                    result.insert(.attributes(name))
                } else if let meaning = meanings[watch] {
                    result.insert(meaning)
                }
                if events & UInt32(IN_IGNORED) != 0, case .lock(let name)? = meanings.removeValue(forKey: watch) {
                    watches[name] = nil
                    session.cache.unwatch(name)
                }
            }
            return result
        }
    #else
        /// This system has no watch.
        init?(_ session: FileSession) { return nil }
        mutating func add(_ name: LockName) -> Bool { false }
        mutating func remove(_ name: LockName) {}
        mutating func changes() -> Set<Change> { [] }
    #endif

    /// Runs `body` with the number of the descriptor that has an error when a file system has been mounted; -1 without
    /// one.
    func withMounts<Result>(_ body: (Int32) -> Result) -> Result { mounts?.withNumber { body($0) } ?? body(-1) }

    /// Runs `body` with the number of the descriptor that becomes readable when a file has changed.
    func withNumber<Result>(_ body: (Int32) -> Result) -> Result { queue.withNumber { body($0) } }
}
