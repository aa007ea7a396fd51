/// The facet of a store that has to write in order to learn the time (``LockStore/note(of:)``), but can read a note
/// alone without writing.
package protocol NoteReading: LockStore {
    /// The bytes of the note beside `name`; empty if there is none. Changes nothing in the store.
    ///
    /// - Throws: As ``LockStore/note(of:)``.
    func noteBytes(of name: LockName) async throws -> [UInt8]
}

extension LockStore {
    /// Reads a note without a write. It may lag behind for a moment.
    func peekNote(of name: LockName) async throws -> [UInt8] {
        guard let store = self as? any NoteReading else { return try await note(of: name).bytes }
        return try await store.noteBytes(of: name)
    }
}
