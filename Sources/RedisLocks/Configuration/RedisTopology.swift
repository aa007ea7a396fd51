/// What the addresses of a ``RedisConfiguration`` stand for.
public struct RedisTopology: Hashable, Sendable {
    enum Kind: Hashable, Sendable {
        case server
        case sentinel(RedisSentinels)
        case cluster
    }

    let kind: Kind

    /// One server, or the servers of one replication group: `redis://`.
    public static let server = RedisTopology(kind: .server)

    /// Some nodes of a cluster, which name the other nodes: `redis+cluster://`.
    public static let cluster = RedisTopology(kind: .cluster)

    /// Sentinels, which name the primary: `redis+sentinel://`.
    public static func sentinel(_ sentinels: RedisSentinels) -> RedisTopology {
        RedisTopology(kind: .sentinel(sentinels))
    }

    /// The settings for the sentinels; `nil` for the other topologies.
    public var sentinels: RedisSentinels? { if case .sentinel(let sentinels) = kind { sentinels } else { nil } }

    /// The end of the scheme of a URL.
    var schemeSuffix: String {
        switch kind {
        case .server: ""
        case .sentinel: "+sentinel"
        case .cluster: "+cluster"
        }
    }
}
