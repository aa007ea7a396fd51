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
        return LockNote(bytes: bytes, storeTime: settings.wallClock.now)
    }

    /// Replaces the note beside the name of a claim that is held; see `LockStore.writeNote(_:under:keptFor:)`.
    ///
    /// The note lasts as long as the directory, and is on the disk when this returns.
    ///
    /// - Throws: `LockError`, also if another process keeps the lock file locked for some seconds.
    public func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        try LockNote.check(bytes)
        guard claim.mode == .exclusive, let session = try sessionIfAny() else { return false }
        let note = NoteFile(of: claim.name, in: session.directory, makeRoom: session.peers.makeRoom)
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
