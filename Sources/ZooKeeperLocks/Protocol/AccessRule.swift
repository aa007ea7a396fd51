import NIOCore

/// The rights of an identity to a node (an ACL entry).
struct AccessRule: Hashable, Sendable {
    /// The rights.
    struct Permissions: OptionSet, Hashable, Sendable {
        let rawValue: Int32
        static let read = Permissions(rawValue: 1)
        static let write = Permissions(rawValue: 2)
        static let create = Permissions(rawValue: 4)
        static let delete = Permissions(rawValue: 8)
        static let admin = Permissions(rawValue: 16)
        static let all = Permissions(rawValue: 31)
    }

    var permissions: Permissions
    /// How the identity is established: `world`, `auth`, `digest`, `x509`, …
    var scheme: String
    /// The identity, in the terms of the scheme.
    var identity: String

    /// All clients have all rights.
    static let open = AccessRule(permissions: .all, scheme: "world", identity: "anyone")
    /// The identities that this session has proved have all rights.
    static let creator = AccessRule(permissions: .all, scheme: "auth", identity: "")

    /// Reads an ACL.
    static func readList(from reader: inout JuteReader) throws(JuteError) -> [AccessRule] {
        try reader.readVector(smallest: 12) { (reader) throws(JuteError) in
            AccessRule(
                permissions: .init(rawValue: try reader.readInt()),
                scheme: try reader.readText(),
                identity: try reader.readText()
            )
        }
    }

    /// Writes it.
    func write(into bytes: inout ByteBuffer) {
        bytes.writeJute(permissions.rawValue)
        bytes.writeJute(scheme)
        bytes.writeJute(identity)
    }
}
