import TestSupport

/// A proxy before ZooKeeper servers.
typealias ZooKeeperProxy = FaultProxy<ProxiedZooKeeper>
typealias ZooKeeperProxyRule = ProxyRule<ProxiedZooKeeper>

extension ZooKeeperProxy {
    /// Says what happens to a certain request.
    ///
    /// - Parameters:
    ///   - operation: What it asks for; any request, if `nil`.
    ///   - nth: To which of the requests that match, from now on; the first one is 1.
    ///   - times: To how many, from that one on.
    ///   - action: What happens.
    ///   - matches: What else has to hold. It is called on other threads.
    /// - Returns: The rule, to wait for what happens, and to let go of what it holds back.
    @discardableResult
    func when(
        _ operation: ZooKeeperOperation?,
        nth: Int = 1,
        times: Int = 1,
        _ action: ZooKeeperProxyRule.Action,
        where matches: @escaping @Sendable (ProxiedRequest) -> Bool = { _ in true }
    ) -> ZooKeeperProxyRule {
        when(nth: nth, times: times, action) { request in
            (operation == nil || operation == request.operation) && matches(request)
        }
    }

    /// How many requests of each kind have come, since `forget()`.
    var counts: [ZooKeeperOperation: Int] {
        requests.reduce(into: [:]) { $0[$1.operation, default: 0] += 1 }
    }

    /// The watch events that have come, since `forget()`.
    var events: [ProxiedReply] { replies.filter { $0.operation == .notification } }

    /// The sessions that servers have confirmed, in the order of the handshakes: one for each connection.
    var sessions: [ProxiedSession] { allReplies.compactMap(\.session) }

    /// Ends the present session of the client behind the proxy, as if it had expired.
    ///
    /// The inspector takes the session over and closes it. The client's handshakes wait meanwhile: one between these
    /// two steps would take the session back.
    func endSession(by inspector: ZooKeeperInspector) async throws {
        guard let session = sessions.last(where: { $0.number != 0 }) else { throw TestFailure("there is no session") }
        let handshakes = when(.handshake, times: .max - 1, .holdRequest)
        defer { handshakes.letGo() }
        try await inspector.end(session: session.number, password: session.password)
    }
}

extension ZooKeeperProxyRule.Action {
    /// For handshakes: the server's answer has another session in it, as some servers do that are not ZooKeeper.
    static func answerSession(_ session: Int64) -> Self {
        .changeReply { $0.replacing(longAt: 8, with: session) }
    }
}
