import NetworkSupport

/// What one sentinel knows of a primary.
struct SentinelReport: Hashable, Sendable {
    /// The identifier of the sentinel, which is the same under each of its addresses.
    var id: String
    /// The primary; `nil` if the sentinel watches none of that name, or names an address that cannot be used.
    var primary: HostAddress?
    /// Increases with each failover; `nil` if the user may not ask.
    var epoch: Int64?
    /// The other sentinels that watch the primary, by their identifiers.
    var peers: [String: HostAddress] = [:]
    /// Whether the sentinel distrusts its own clock (TILT). It may have stood still, and missed a failover.
    var isTilted = false
    /// The primary, if its address cannot be used.
    var refusedPrimary: HostAddress?
    /// The identifiers of the other sentinels whose addresses cannot be used. They still count for the majority.
    var refusedPeers: Set<String> = []
    /// Whether the sentinel refuses `SENTINEL MYID`. Its ``id`` is then made of the identifiers of its peers: no two
    /// sentinels that know each other have the same peers, and no sentinel gets two votes.
    var isAnonymous = false
}

extension SentinelReport {
    /// The question for the primary alone.
    static func question(primaryName name: String) -> RedisCommand {
        RedisCommand("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name)
    }

    /// Reads the reply to ``question(primaryName:)``; `nil` if the sentinel watches no primary of that name.
    static func primary(in reply: RESPValue) throws(RESPError) -> HostAddress? {
        if case .error(let error) = reply { throw error }
        guard reply != .null else { return nil }
        guard let address = reply.elements, address.count == 2,
            let primary = HostAddress(announced: address[0].text, port: address[1].number)
        else { throw malformed }
        return primary
    }

    /// The parts of a report, in the order of their replies.
    enum Part: CaseIterable {
        case primary, id, peers, tilt, epoch

        func command(primaryName name: String) -> RedisCommand {
            switch self {
            case .primary: question(primaryName: name)
            case .id: RedisCommand("SENTINEL", "MYID")
            case .peers: RedisCommand("SENTINEL", "SENTINELS", name)
            case .tilt: RedisCommand("INFO", "sentinel")
            case .epoch: RedisCommand("SENTINEL", "MASTER", name)
            }
        }
    }

    /// The questions that make a report.
    static func commands(primaryName name: String) -> [RedisCommand] {
        Part.allCases.map { $0.command(primaryName: name) }
    }

    /// Reads the replies to ``commands(primaryName:)``. A user may lack the rights to `MYID`, `MASTER` and `INFO`.
    ///
    /// - Throws: The refusal of the sentinel.
    init(_ replies: [RESPValue], _ rule: AnnouncementRule = AnnouncementRule()) throws(RESPError) {
        let named = try Self.primary(in: replies.first ?? .null)
        guard replies.count == Part.allCases.count else { throw Self.malformed }
        self.init(id: replies[1].text ?? "", isTilted: replies[3].text?.contains("sentinel_tilt:1") ?? false)
        epoch = replies[4]["config-epoch"]?.number
        if let named {
            if rule.accepts(named) { primary = named } else { refusedPrimary = named }
            try readPeers(replies[2], rule)
        }
        guard id.isEmpty else { return }
        (id, isAnonymous) = ("beside " + peerIDs.sorted().joined(separator: " "), true)
    }

    /// The identifiers of all other sentinels.
    var peerIDs: Set<String> { refusedPeers.union(peers.keys) }

    private mutating func readPeers(_ reply: RESPValue, _ rule: AnnouncementRule) throws(RESPError) {
        if case .error(let error) = reply { throw error }
        guard let others = reply.elements else { throw Self.malformed }
        // Port 0 marks the former identifier of a sentinel that has come back with a new one.
        for other in others where other["port"]?.number != 0 {
            guard let id = other["runid"]?.text else { throw Self.malformed }
            let address = HostAddress(announced: other["ip"]?.text, port: other["port"]?.number)
            if let address, rule.accepts(address) { peers[id] = address } else { refusedPeers.insert(id) }
        }
    }

    private static let malformed = RESPError(code: "ERR", message: "the answer is malformed; is there a proxy?")
}
