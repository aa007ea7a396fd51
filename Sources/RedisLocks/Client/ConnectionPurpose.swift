/// What a connection to Redis is for. The purpose decides the commands of the handshake, and which kind of server is
/// accepted.
enum ConnectionPurpose: Hashable, Sendable {
    /// The Lua scripts that carry out lock operations, and the messages on this client's own Pub/Sub channel.
    case scripts(channel: String)
    /// Commands without messages.
    case commands
    /// Questions to one server, which may be a replica.
    case inspection
    /// The first map from a cluster's hash slots to its nodes, which is read during the handshake.
    case slotMap
    /// Questions to a sentinel, and its messages about failovers.
    case sentinel

    /// A sentinel's channels beside `+switch-master`. A user may lack the right to them: the client's regular polls of
    /// the sentinels then find the same changes later.
    static let optionalChannels = ["+monitor", "+sentinel"]

    /// Whether the connections for this purpose only assist those for scripts, which have logged in by then.
    var isAuxiliary: Bool { self == .commands }

    /// The channel to listen to.
    var channel: String? {
        switch self {
        case .scripts(let channel): channel
        case .sentinel: "+switch-master"
        case .commands, .inspection, .slotMap: nil
        }
    }

    /// The kind of server that a connection has to find in a topology.
    func mode(in topology: RedisTopology) -> ServerProfile.Mode {
        self == .sentinel ? .sentinel : topology == .cluster ? .cluster : .standalone
    }
}
