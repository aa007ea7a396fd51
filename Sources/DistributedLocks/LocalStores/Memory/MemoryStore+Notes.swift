import Synchronization

extension MemoryStore {
    /// The note beside `name`; see ``LockStore/note(of:)``. The time is that of the injected wall clock.
    public func note(of name: LockName) async throws -> LockNote {
        let bytes = try state.withLock { state throws(LockError) in
            guard !state.claims.isClosed else { throw .closed(store: label) }
            return state.notes[name] ?? []
        }
        return LockNote(bytes: bytes, storeTime: wallClock.now)
    }

    /// Replaces the note beside the name of a held claim; see ``LockStore/writeNote(_:under:keptFor:)``. The note lasts
    /// as long as the store object.
    public func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        try LockNote.check(bytes)
        guard claim.mode == .exclusive else { return false }
        return try change(claim.name) { _, step in
            guard !step.state.claims.isClosed else { throw LockError.closed(store: self.label) }
            guard step.state.claims[claim.owner]?.hold != nil else { return false }
            step.state.notes[claim.name] = bytes.isEmpty ? nil : bytes
            return true
        }
    }
}
