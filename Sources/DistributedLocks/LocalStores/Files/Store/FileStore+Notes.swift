extension FileStore {
    /// The note beside `name`, and the time of this machine by the injected wall clock; see `LockStore.note(of:)`.
    ///
    /// A directory that does not exist is not created.
    ///
    /// - Throws: `LockError`.
    public func note(of name: LockName) async throws -> LockNote {
        var bytes: [UInt8] = []
        if mayExist {
            let session = try session()
            bytes = try NoteFile(of: name, in: session.directory, makeRoom: session.peers.makeRoom).read()
        }
        // The directory has the newer note if it has any, since 0.7.0 writes only there.
        if bytes.isEmpty, case .copy(let path) = noteHome, DirectoryPath.exists(path) {
            bytes = try NoteFile(of: name, in: open(copy: path)) {}.read()
        }
        return LockNote(bytes: bytes, storeTime: settings.wallClock.now)
    }

    /// Replaces the note beside the name of a claim that is held; see `LockStore.writeNote(_:under:keptFor:)`.
    ///
    /// The note lasts as long as the directory, and is on the disk when this returns.
    ///
    /// - Throws: `LockError`, also if another process keeps the lock file locked for some seconds.
    public func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        try await writeNote(bytes, under: claim, mustLast: false)
    }

    private var noteHome: NoteHome { NoteHome(of: settings.configuration.directory) }

    private func open(copy path: String) throws(LockError) -> LockDirectory {
        let probe = settings.configuration.fileSystemProbe
        return try LockDirectory(path: path, group: nil, label: label, random: settings.random, probe: probe)
    }

    /// The directory for a second copy of each note; `nil` if none is needed.
    ///
    /// - Throws: If notes would not survive a reboot.
    private func lastingDirectory() throws(LockError) -> LockDirectory? {
        let home = noteHome
        if let obstacle = home.obstacle {
            throw .storeFailed(store: label, reason: "\(obstacle); for jobs and sequences, name a store that lasts")
        }
        guard case .copy(let path) = home else { return nil }
        return try open(copy: path)
    }

    private func writeNote(_ bytes: [UInt8], under claim: LockClaim, mustLast: Bool) async throws -> Bool {
        try LockNote.check(bytes)
        guard claim.mode == .exclusive, let session = try sessionIfAny() else { return false }
        // A history, or the mark of a job that may run again, is no reason to fail.
        if let lasting = mustLast ? try lastingDirectory() : try? lastingDirectory() {
            guard try await write(bytes, to: lasting, under: claim, of: session) else { return false }
        }
        return try await write(bytes, to: session.directory, under: claim, of: session)
    }

    private func write(_ bytes: [UInt8], to directory: LockDirectory, under claim: LockClaim, of session: FileSession)
        async throws -> Bool
    {
        let note = NoteFile(of: claim.name, in: directory, makeRoom: session.peers.makeRoom)
        let draft = try note.draft(bytes)
        // After the change the draft has another name.
        defer { note.discard(draft) }
        let result = try await section(.limited(.seconds(5), session.stuck(claim.name))) { () throws(LockError) in
            try session.replace(note, with: draft, under: claim)
        }
        guard case .done(true) = result else { return false }
        try note.sync()
        return true
    }
}

/// A reboot ends all holders, so no pause is needed. But it empties some default directories.
extension FileStore {
    package var canLoseData: Bool { true }

    package func checkDurability(of write: DurableWrite, beside name: LockName) async throws {
        if write == .note { _ = try lastingDirectory() }
    }

    package func writeDurableNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool
    {
        try await writeNote(bytes, under: claim, mustLast: true)
    }
}
