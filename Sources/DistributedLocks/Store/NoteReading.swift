/// The facet of a store that has to write in order to learn the time (``LockStore/note(of:)``), but can read a note
/// alone without writing.
package protocol NoteReading: LockStore {
    /// The bytes of the note beside `name`; empty if there is none. Changes nothing in the store.
    ///
    /// - Throws: As ``LockStore/note(of:)``.
    func noteBytes(of name: LockName) async throws -> [UInt8]
}
