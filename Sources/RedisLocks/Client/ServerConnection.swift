/// The name that a server has for a connection.
struct ServerConnection: Hashable, Sendable {
    /// Counts the connections of the server since its start.
    let id: Int64
    /// The client's address and port, as the server sees them: another server, or the same one after a restart, has
    /// another connection with this number, but not from there.
    let address: String

    /// Reads the reply to `CLIENT INFO`; `nil` without both, and for a socket of the same machine, which has no port.
    init?(info: String) {
        // By bytes, and only two of the many fields: each process pays for this at its start.
        let fields = info.utf8.split { $0 <= UInt8(ascii: " ") }
        func value(after name: String) -> Substring? {
            let field = fields.first { $0.starts(with: name.utf8) }
            return field.map { Substring($0.dropFirst(name.utf8.count)) }
        }
        guard let id = value(after: "id=").flatMap({ Int64($0) }), let address = value(after: "addr="),
            !address.hasSuffix(":0"),
            !address.hasPrefix("/")
        else { return nil }
        self.id = id
        self.address = String(address)
    }
}
