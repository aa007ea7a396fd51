import SystemCLibrary

/// Removes files that killed processes have left: files of dead sessions, idle lock files, and drafts of notes. It
/// also protects the notes of earlier versions from cleaners.
///
/// Runs once an hour for each directory, in portions, in the first session that finds the time of the file `swept` old.
/// A session that ends early makes that time old again, so that the next session continues.
struct Sweeper {
    private let session: FileSession
    private let directory: LockDirectory
    private let now: UnixTime
    private var sessionEntries: DirectoryEntries?
    private var lockEntries: DirectoryEntries?

    /// How many directory entries one portion looks at.
    private static let portion = 1_024
    private static let stamp = "swept"
    private static let interval: Int64 = 3_600_000_000
    /// A younger file may still be in the making.
    private static let minimumAge: Int64 = 600_000_000

    /// Begins to sweep.
    ///
    /// - Returns: `nil` if the directory was swept within the hour.
    init?(ifDue session: FileSession) {
        self.session = session
        directory = session.directory
        now = session.settings.wallClock.now
        if let info = try? directory.root.attributes(of: Self.stamp), isRecent(info, Self.interval) {
            return nil
        }
        guard setStamp(isOld: false) else { return nil }
        sessionEntries = try? DirectoryEntries(of: directory.sessions)
        lockEntries = try? DirectoryEntries(of: directory.locks)
    }

    /// Sweeps one portion.
    ///
    /// - Returns: Whether entries remain.
    mutating func run() -> Bool {
        for _ in 0..<Self.portion {
            if let name = sessionEntries?.next() {
                sweep(session: name)
            } else {
                sessionEntries = nil
                guard let name = lockEntries?.next() else { return false }
                sweep(lock: name)
            }
        }
        return true
    }

    /// Ends early; the next session continues.
    func stop() {
        _ = setStamp(isOld: true)
    }

    private func setStamp(isOld: Bool) -> Bool {
        // Only its owner could set its time back.
        if isOld, directory.group != nil { return (try? replaceStampWithOldOne()) != nil }
        guard let file = try? directory.open(Self.stamp, in: directory.root, O_WRONLY | O_CREAT) else {
            return false
        }
        if isOld { file.age() } else { file.touch() }
        return true
    }

    /// The stamp must never be missing: it tells a group's store from a folder with other files.
    private func replaceStampWithOldOne() throws(PlatformErrno) {
        let draft = "\(OwnerID(from: directory.random))\(GroupFiles.draftSuffix)"
        defer { try? directory.root.remove(draft) }
        let file = try directory.create(draft, in: directory.root)
        directory.protectFromCleaners(file)
        file.age()
        try directory.root.rename(draft, to: Self.stamp)
    }

    private func isRecent(_ info: stat, _ age: Int64) -> Bool {
        abs(now.microseconds - info.modified.microseconds) < age
    }

    private func sweep(session fileName: String) {
        guard let (id, kind) = SessionFileName.parse(fileName), id != session.id else { return }
        switch kind {
        case .alive, .wake:
            // A session has `alive` before `wake`, so either goes when `alive` is not locked.
            guard !session.peers.isAlive(id) else { return }
            SessionFileName.removeFiles(of: id, in: directory)
        case .starting:
            guard let info = try? directory.sessions.attributes(of: fileName), !isRecent(info, Self.minimumAge)
            else { return }
            try? directory.sessions.remove(fileName)
        }
    }

    private func sweep(lock fileName: String) {
        guard directory.group == nil || GroupFiles.kind(of: fileName) != nil else { return }
        if fileName.hasSuffix(NoteFile.suffix) { return protect(note: fileName) }
        if NoteFile.isDraft(fileName), let info = try? directory.locks.attributes(of: fileName),
            !isRecent(info, Self.minimumAge)
        {
            try? directory.locks.remove(fileName)
        }
        guard fileName.hasSuffix(LockFileName.suffix),
            let info = try? directory.locks.attributes(of: fileName), info.kind == S_IFREG,
            !isRecent(info, Self.minimumAge), let file = try? LockFile.open(fileName: fileName, in: directory)
        else { return }
        // Only entries of dead sessions may keep the file from being idle.
        _ = try? session.attempt(file) { queue, step throws(LockError) in try session.pruneAll(&queue, &step) }
        session.retire(file)
    }

    private func protect(note fileName: String) {
        guard let info = try? directory.locks.attributes(of: fileName), info.isUnprotectedFile,
            let file = try? directory.open(fileName, in: directory.locks, O_RDONLY)
        else { return }
        directory.protectFromCleaners(file)
    }
}
