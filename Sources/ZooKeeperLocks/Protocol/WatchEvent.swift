/// What a server says about a node that is watched.
struct WatchEvent: Hashable, Sendable {
    /// What happened.
    enum Kind: Int32, Sendable {
        /// Not about a node, but about the session.
        case none = -1
        case created = 1
        case deleted = 2
        case dataChanged = 3
        case childrenChanged = 4
    }

    var kind: Kind
    /// Which node.
    var path: String
    /// Whether the watch was just being set by ``Operation/watch(paths:)``, or set again on a new connection. The
    /// server compares states then, and reports only the last change.
    var isBelated = false
}

extension WatchEvent {
    /// Reads one; `nil` for other kinds: removed watches, and what a later server may send.
    static func read(from reader: inout JuteReader) throws(JuteError) -> WatchEvent? {
        let kind = Kind(rawValue: try reader.readInt())
        _ = try reader.readInt()
        let path = try reader.readText()
        return kind.map { WatchEvent(kind: $0, path: path) }
    }
}
