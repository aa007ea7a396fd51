import NetworkSupport

/// What a server shows of itself. All that the user has no right to see is missing.
struct ServerFacts: Sendable {
    /// All that the doctor asks.
    static let commands =
        [
            RedisCommand("INFO"), RedisCommand("INFO", "crdt"), RedisCommand("CLUSTER", "INFO"),
            RedisCommand("CLUSTER", "NODES"),
        ]
        + settings.map { RedisCommand("CONFIG", "GET", $0) } + storageCommands
    /// Redis 6.2 takes one in a command.
    private static let settings = ["cluster-node-timeout", "cluster-replica-no-failover"]
    /// What `INFO` does not show of the disk. A server checks the right to `BGSAVE` before it refuses the argument.
    static let storageCommands = [
        RedisCommand("CONFIG", "GET", "save"), RedisCommand("CONFIG", "GET", "appendfsync"),
        RedisCommand("BGSAVE", "x"),
    ]

    /// For example `redis 7.0.15`.
    var version = ""
    /// The fields of `INFO` and `CLUSTER INFO`, and some settings.
    var fields: [String: String] = [:]
    /// The reply to `CLUSTER NODES`.
    var nodes: String?
    /// The server's errors for `INFO`, `CONFIG GET` and `BGSAVE`.
    var infoRefusal: RESPError?
    var configRefusal: RESPError?
    var snapshotRefusal: RESPError?

    /// Whether `CONFIG` has been renamed or removed.
    var lacksConfig: Bool { configRefusal?.isAboutMissingCommand == true }

    var hasFailedSnapshot: Bool { fields["rdb_last_bgsave_status"] == "err" }

    /// Whether other servers take writes for the same keys.
    var isActiveActive: Bool { fields.keys.contains { $0.hasPrefix("crdt_") } }

    /// A field or a setting.
    subscript(name: String) -> String? { fields[name] }

    func number(_ name: String) -> Int64? { fields[name].flatMap { Int64($0) } }

    /// Whether a slot of this node is on its way from or to another node.
    var isMovingSlots: Bool { ["->-", "-<-"].contains { nodes?.contains($0) == true } }

    /// Whether this replica of a cluster may take over by itself; `nil` if that is not shown.
    var mayFailOver: Bool? {
        if let setting = fields["cluster-replica-no-failover"] { return setting == "no" }
        return nodes?.split(separator: "\n").first { $0.contains("myself,") }.map { !$0.contains("nofailover") }
    }

    /// The replicas that follow the primary, from lines such as `slave0:ip=10.0.0.4,port=6379,state=online`.
    var replicas: [ServerName] {
        onlineReplicas.compactMap {
            HostAddress(announced: $0["ip"], port: $0["port"].flatMap { Int64($0) }).map(ServerName.host)
        }
    }

    /// How many replicas follow the primary, whatever their addresses are; `nil` if that is not shown.
    var replicaCount: Int? {
        guard let connected = number("connected_slaves") else { return nil }
        // Some services give the number without the list.
        return fields["slave0"] == nil ? Int(clamping: connected) : onlineReplicas.count
    }

    private var onlineReplicas: [[String: String]] {
        fields.filter { $0.key.hasPrefix("slave") }.sorted { $0.key < $1.key }
            .map { $0.value.replacing(",", with: "\n").fields(separatedBy: "=") }.filter { $0["state"] == "online" }
    }
}

extension ServerFacts {
    /// Reads the reply to `INFO`.
    init(info: RESPValue) {
        fields = info.text?.fields(separatedBy: ":") ?? [:]
        infoRefusal = info.error
    }

    /// Reads the replies to `HELLO` and to ``commands``.
    init(hello: RESPValue, _ replies: [RESPValue]) {
        version = "\(hello["server"]?.text ?? "redis") \(hello["version"]?.text ?? "of an unknown version")"
        fields = replies.prefix(3).compactMap(\.text).joined(separator: "\n").fields(separatedBy: ":")
        infoRefusal = replies[0].error
        nodes = replies[3].text
        for (name, reply) in zip(Self.settings, replies.dropFirst(4)) { fields[name] = reply[name]?.text }
        readStorage(replies.suffix(Self.storageCommands.count))
    }

    /// Adds the replies to ``storageCommands``.
    mutating func readStorage(_ replies: [RESPValue]) {
        fields["save"] = replies[0]["save"]?.text
        fields["appendfsync"] = replies[1]["appendfsync"]?.text
        configRefusal = replies[0].error
        snapshotRefusal = replies[2].error
    }
}

extension RESPValue {
    fileprivate var error: RESPError? { if case .error(let error) = self { error } else { nil } }
}
