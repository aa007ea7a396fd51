import SystemCLibrary

/// The file with the note of a lock. It stands beside the lock file, which is removed when the lock is idle.
struct NoteFile {
    private let fileName: String
    private let directory: LockDirectory
    private let makeRoom: () -> Void

    /// The ending of all notes.
    static let suffix = ".note"
    private static let draftSuffix = GroupFiles.draftSuffix

    /// Whether a file is a draft, which a killed process may leave.
    static func isDraft(_ fileName: String) -> Bool { fileName.hasSuffix(draftSuffix) }

    /// Describes the file of `name`; nothing is read or written yet.
    ///
    /// - Parameters:
    ///   - name: The name of the lock.
    ///   - directory: Where the file is.
    ///   - makeRoom: Called when the process has no free descriptor, to close some.
    init(of name: LockName, in directory: LockDirectory, makeRoom: @escaping () -> Void) {
        fileName = LockFileName.stem(of: name) + Self.suffix
        self.directory = directory
        self.makeRoom = makeRoom
    }

    /// The note; empty if there is none.
    func read() throws(LockError) -> [UInt8] {
        do throws(PlatformErrno) {
            let file = try directory.open(fileName, in: directory.locks, O_RDONLY, makeRoom: makeRoom)
            // An earlier version may have written it.
            directory.protectFromCleaners(file)
            var bytes = [UInt8](repeating: 0, count: LockNote.maximumLength)
            let count = try file.read(into: &bytes, bytes.indices, at: 0)
            return Array(bytes.prefix(count))
        } catch {
            if error.code == ENOENT { return [] }
            throw directory.explain(error, trying: "read", directory.path(ofLock: fileName))
        }
    }

    /// Writes the note beside the present one, and waits until it would survive a power failure.
    ///
    /// That takes long on a busy disk, so it is done before the lock file is guarded, and only ``replace(with:)`` under
    /// the guard.
    ///
    /// - Parameter bytes: The note.
    /// - Returns: The name of the draft; `nil` for an empty note, which has no file.
    /// - Throws: Why it cannot be written.
    func draft(_ bytes: [UInt8]) throws(LockError) -> String? {
        guard !bytes.isEmpty else { return nil }
        let draft = "\(fileName).\(OwnerID(from: directory.random))\(Self.draftSuffix)"
        do throws(PlatformErrno) {
            let file = try directory.create(draft, in: directory.locks, makeRoom: makeRoom)
            directory.protectFromCleaners(file)
            try file.write(bytes, at: 0)
            try file.sync()
            return draft
        } catch {
            discard(draft)
            throw directory.explain(error, trying: "write", directory.path(ofLock: fileName))
        }
    }

    /// Replaces the note by a draft. Readers see the old note or the new one.
    func replace(with draft: String?) throws(LockError) {
        try directory.trying("write", fileName) { () throws(PlatformErrno) in
            guard let draft else { return try directory.locks.remove(fileName) }
            try directory.locks.rename(draft, to: fileName)
        }
    }

    /// Waits until the present note would survive a power failure.
    func sync() throws(LockError) {
        try directory.trying("write", fileName, directory.locks.sync)
    }

    /// Removes an unused draft.
    func discard(_ draft: String?) {
        if let draft { try? directory.locks.remove(draft) }
    }
}
