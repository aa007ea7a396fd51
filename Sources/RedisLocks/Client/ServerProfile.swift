/// What a server says of itself when a connection is opened.
struct ServerProfile: Hashable, Sendable {
    /// For example `7.0.15`.
    var version = ""
    /// `standalone`, `cluster` or `sentinel`.
    var mode = ""
    /// `master` or `replica`.
    var role = ""
    /// Whether it reports changed keys (client-side caching).
    var tracksKeys = false
    /// The server's name for the connection; `nil` if it has none that is unique.
    var connection: ServerConnection?
    /// The replication group of the server; `nil` if it is not known.
    var identity: ReplicationIdentity?

    /// Nothing is known.
    init() {}

    /// Reads the reply to HELLO; missing fields stay empty.
    init(hello: RESPValue) {
        guard case .map(let entries) = hello else { return }
        for index in stride(from: 0, to: entries.count - 1, by: 2) {
            guard let key = entries[index].text, let value = entries[index + 1].text else { continue }
            switch key {
            case "version": version = value
            case "mode": mode = value
            case "role": role = value
            default: break
            }
        }
    }

    /// Whether the server only follows another one, for now.
    var isReplica: Bool { role != "master" && !role.isEmpty }

    /// Why the server is of the wrong kind for locks; `nil` if it is not. A replica only counts as a replica.
    var objection: String? {
        if mode == "sentinel" { return "a sentinel holds no data; name the server that it watches" }
        if mode == "cluster" { return "the server is part of a cluster; name a server that stands alone" }
        let numbers = version.split(separator: ".").prefix(2).compactMap { Int($0) }
        guard !isReplica, numbers.count == 2, (numbers[0], numbers[1]) < (6, 2) else { return nil }
        return "the server is version \(version); 6.2 or later is needed"
    }
}
