/// What a connection to Redis is for. The purpose decides the commands of the handshake, and which kind of server is
/// accepted.
enum ConnectionPurpose: Hashable, Sendable {
    /// Scripts, and the messages on the channel of the client.
    case scripts(channel: String)
    /// Commands without messages.
    case commands
    /// Questions to one server, which may be a replica.
    case inspection
    /// The first slot map of a cluster, which is read during the handshake.
    case slotMap
    /// Questions to a sentinel, and its messages about failovers.
    case sentinel

    /// A sentinel's channels beside `+switch-master`. Without the right to them, the regular checks find the same
    /// later.
    static let optionalChannels = ["+monitor", "+sentinel"]

    /// Whether a router for this purpose only serves the one for scripts, which has logged in by then.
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
