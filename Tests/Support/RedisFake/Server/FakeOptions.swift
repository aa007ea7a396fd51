/// How a ``FakeRedis`` is made.
struct FakeOptions {
    /// What the servers are to each other.
    enum Topology: CaseIterable {
        /// The others are replicas of the first.
        case group
        /// A primary, its replica, and sentinels.
        case sentinel
        /// Two primaries, and their replicas in turn.
        case cluster
    }

    /// How many servers there are.
    var servers = 1
    var topology = Topology.group
    /// What the servers say that they are.
    var version = "7.0.15"
    var lua = LuaHost.version51
    /// Whether a message to the client whose command is carried out comes after the reply.
    var isReplyFirst = false
    /// Whether a server without memory refuses subscriptions, as Redis 8.8 does.
    var refusesSubscriptionsWhenFull = false
    /// Whether the servers show a memory limit, and a policy that evicts.
    var canEvict = false
    /// What servers put in the place of a script, by the SHA-1 of that script.
    var replacements: [String: String] = [:]
    /// Whether replicas confirm what they do not have: a deliberate mistake.
    var confirmsFalsely = false
    /// The servers' wall clocks at the beginning, in microseconds since 1970.
    var start: Int64 = 1_790_000_000_000_000
}
