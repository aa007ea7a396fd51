/// A few bytes that a holder has stored beside the name of a lock, and the time of the store.
///
/// A note outlives the lease of the holder that wrote it, and its process.
public struct LockNote: Hashable, Sendable {
    /// The longest note, in bytes.
    public static let maximumLength = 1_024

    /// The bytes that were written last; empty if there is no note.
    public var bytes: [UInt8]
    /// The current time by the clock of the store, which is the same for all its clients: that of the server, if there
    /// is one.
    public var storeTime: UnixTime

    /// Describes a note.
    public init(bytes: [UInt8], storeTime: UnixTime) {
        self.bytes = bytes
        self.storeTime = storeTime
    }

    /// Checks the length of a note before it is written.
    ///
    /// - Throws: ``LockError/invalid(_:)`` if it is too long.
    package static func check(_ bytes: [UInt8]) throws(LockError) {
        guard bytes.count <= maximumLength else {
            throw .invalid("a note has at most \(maximumLength) bytes; this one has \(bytes.count)")
        }
    }
}

extension LockStatus {
    /// The label of a claim that exists only to write a note.
    static let noteLabel = "dlock-note-writer"

    var isNoteLock: Bool {
        holders.first?.holder.label == Self.noteLabel
            && name.text.split(separator: ":").last?.hasPrefix("dlock-") == true
    }
}
