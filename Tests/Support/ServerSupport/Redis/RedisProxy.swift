@testable import RedisTestSupport
@testable import TestSupport

/// A proxy before a Redis server. It understands commands and replies of both versions of the protocol.
typealias RedisProxy = FaultProxy<ProxiedRedis>
typealias RedisProxyRule = ProxyRule<ProxiedRedis>

extension RedisProxy {
    /// All commands that have come, also those that a rule swallowed or held back, since `forget()`.
    var commands: [ProxiedCommand] { requests }

    /// Answers commands with an error, in the place of the server.
    @discardableResult
    func refuse(
        _ text: String,
        times: Int = .max / 2,
        _ matches: @escaping @Sendable (ProxiedCommand) -> Bool
    ) -> RedisProxyRule {
        // The server still gets a command, so that the error keeps its place among the replies.
        let ping = RESPStream.Frame(command: [Array("PING".utf8)])
        let error = RESPStream.Frame(value: .error(text), bytes: Array("-\(text)\r\n".utf8))
        return when(times: times, .change(request: { _ in ping }, reply: { _ in error }), matches)
    }

    /// How many commands of each name have come, since `forget()`.
    var counts: [String: Int] {
        commands.reduce(into: [:]) { $0[$1.name, default: 0] += 1 }
    }
}

extension RESPStream.Frame {
    init(command words: [[UInt8]]) {
        let bytes = words.flatMap { "$\($0.count)\r\n".utf8 + $0 + "\r\n".utf8 }
        self.init(value: .array(words.map(Reply.bulk)), bytes: "*\(words.count)\r\n".utf8 + bytes)
    }
}
