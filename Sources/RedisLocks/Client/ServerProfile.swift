import NetworkSupport

/// What a server says of itself when a connection is opened.
struct ServerProfile: Hashable, Sendable {
    /// The kinds of servers.
    enum Mode: String, Sendable {
        case standalone, cluster, sentinel
    }

    /// For example `7.0.15`.
    var version = ""
    /// The kind of server.
    var mode = Mode.standalone
    /// `master` or `replica`.
    var role = ""
    /// Whether it reports changed keys (client-side caching).
    var tracksKeys = false
    /// Whether it has refused the subscription for now.
    var lacksSubscription = false
    /// The server's name for the connection; `nil` if it has none that is unique.
    var connection: ServerConnection?
    /// The replication group of the server; `nil` if it is not known.
    var identity: ReplicationIdentity?
    /// The reply to `CLUSTER SLOTS`, if that was asked.
    var slots = RESPValue.null
    /// The replies that make a ``SentinelReport``, if that was asked.
    var sentinelReplies: [RESPValue] = []
    /// The reply to the check for lost locks, if that was sent.
    var check: RESPValue?
    /// Whether the server sees this client's own address and port, so that no tunnel or proxy is in between.
    var isDirect = false
    /// How long the greeting took.
    var roundTrip = Duration.zero
    /// The name that was connected to.
    var server: ServerName?
    /// Which of the addresses that it announces can be used.
    var announcements = AnnouncementRule()

    /// Nothing is known.
    init() {}

    /// Reads the reply to HELLO; missing fields stay empty.
    init(hello: RESPValue) {
        version = hello["version"]?.text ?? ""
        mode = hello["mode"]?.text.flatMap(Mode.init) ?? .standalone
        role = hello["role"]?.text ?? ""
    }

    /// Whether it reports the keys that a script has changed after the reply. Redis 6 reports them before it.
    var reportsAfterReply: Bool { !version.hasPrefix("6.") }

    /// Whether the server only follows another one, for now.
    var isReplica: Bool { role != "master" && !role.isEmpty }

    /// Why the server is of the wrong kind; `nil` if it is not. A replica only counts as a replica.
    func objection(expecting wanted: Mode = .standalone) -> String? {
        switch (mode, wanted) {
        case (.sentinel, .standalone), (.sentinel, .cluster):
            return "a sentinel holds no data; write redis+sentinel://host,host,host/NAME"
        case (.cluster, .standalone), (.cluster, .sentinel):
            return "the server is part of a cluster; write redis+cluster://host"
        case (.standalone, .cluster): return "the server is not part of a cluster; write redis://host"
        case (.standalone, .sentinel): return "the server is not a sentinel; name the sentinels, or write redis://host"
        default: break
        }
        let numbers = version.split(separator: ".").prefix(2).compactMap { Int($0) }
        guard !isReplica, numbers.count == 2, (numbers[0], numbers[1]) < (6, 2) else { return nil }
        return "the server is version \(version); 6.2 or later is needed"
    }
}
