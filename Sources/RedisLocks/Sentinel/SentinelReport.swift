import NetworkSupport

/// What one sentinel knows of a primary.
struct SentinelReport: Hashable, Sendable {
    /// The identifier of the sentinel, which is the same under each of its addresses.
    var id: String
    /// The primary; `nil` if the sentinel watches none of that name.
    var primary: HostAddress?
    /// The other sentinels that watch the primary, by their identifiers.
    var peers: [String: HostAddress] = [:]
    /// Whether the sentinel distrusts its own clock (TILT). It may have stood still, and missed a failover.
    var isTilted = false
}

extension SentinelReport {
    /// The questions that make a report.
    static func commands(primaryName name: String) -> [RedisCommand] {
        [
            RedisCommand("SENTINEL", "MYID"), RedisCommand("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name),
            RedisCommand("SENTINEL", "SENTINELS", name), RedisCommand("INFO", "sentinel"),
        ]
    }

    /// Reads the replies to ``commands(primaryName:)``. A user may lack the right to `INFO`.
    ///
    /// - Throws: The refusal of the sentinel.
    init(_ replies: [RESPValue]) throws(RESPError) {
        for case .error(let error) in replies.prefix(2) { throw error }
        guard replies.count == 4, let id = replies[0].text else { throw Self.malformed }
        self.init(id: id, isTilted: replies[3].text?.contains("sentinel_tilt:1") ?? false)
        guard replies[1] != .null else { return }
        if case .error(let error) = replies[2] { throw error }
        guard let address = replies[1].elements, address.count == 2, let others = replies[2].elements,
            let primary = HostAddress(announced: address[0].text, port: address[1].number)
        else { throw Self.malformed }
        self.primary = primary
        for other in others {
            guard let id = other["runid"]?.text,
                let address = HostAddress(announced: other["ip"]?.text, port: other["port"]?.number)
            else { throw Self.malformed }
            peers[id] = address
        }
    }

    /// The new primary in a message of the channel `+switch-master`; `nil` if the message is about another name.
    static func newPrimary(in message: [RESPValue], primaryName: String) -> HostAddress? {
        guard message.count == 3, message[0].text == "message", let words = message[2].text?.split(separator: " "),
            words.count == 5, words[0] == primaryName
        else { return nil }
        return HostAddress(announced: String(words[3]), port: Int64(words[4]))
    }

    private static let malformed = RESPError(code: "ERR", message: "the answer is malformed; is there a proxy?")
}
