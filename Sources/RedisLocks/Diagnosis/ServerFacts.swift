import NetworkSupport

/// What a primary shows of itself. All that the user has no right to see is missing.
struct ServerFacts: Sendable {
    static let commands = [
        RedisCommand("INFO"), RedisCommand("CLUSTER", "INFO"), RedisCommand("CLUSTER", "NODES"),
        RedisCommand("CONFIG", "GET", "cluster-node-timeout"),
    ]

    /// For example `redis 7.0.15`.
    let version: String
    /// Whether a slot of this node is on its way from or to another node.
    let isMovingSlots: Bool
    /// After how many milliseconds the other nodes of a cluster give up on a silent one.
    let nodeTimeout: Int64?
    private let fields: [String: String]

    /// Reads the replies to `HELLO` and to ``commands``.
    init(hello: RESPValue, _ replies: [RESPValue]) {
        version = "\(hello["server"]?.text ?? "redis") \(hello["version"]?.text ?? "of an unknown version")"
        fields = replies.prefix(2).compactMap(\.text).joined(separator: "\n").fields(separatedBy: ":")
        let nodes = replies[2].text ?? ""
        isMovingSlots = nodes.contains("->-") || nodes.contains("-<-")
        nodeTimeout = replies[3]["cluster-node-timeout"]?.number
    }

    /// A field of `INFO` or `CLUSTER INFO`.
    subscript(name: String) -> String? { fields[name] }

    func number(_ name: String) -> Int64? { fields[name].flatMap { Int64($0) } }

    /// The replicas that follow the primary, from lines such as `slave0:ip=10.0.0.4,port=6379,state=online`.
    var replicas: [ServerName] {
        fields.filter { $0.key.hasPrefix("slave") }.sorted { $0.key < $1.key }.compactMap { _, line in
            let replica = line.replacing(",", with: "\n").fields(separatedBy: "=")
            guard replica["state"] == "online" else { return nil }
            return HostAddress(announced: replica["ip"], port: replica["port"].flatMap { Int64($0) })
                .map(ServerName.host)
        }
    }
}
