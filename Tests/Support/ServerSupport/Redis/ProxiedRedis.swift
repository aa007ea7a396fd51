@testable import RedisTestSupport
@testable import TestSupport

/// The protocol of Redis for a ``RedisProxy``: a server replies to the commands of a connection in their order.
enum ProxiedRedis: ProxiedProtocol {
    static func frame(takingFrom received: inout [UInt8]) throws -> RESPStream.Frame? {
        try RESPStream.frame(takingFrom: &received)
    }

    static func request(_ frame: RESPStream.Frame, isFirst: Bool, connection: Int) -> ProxiedCommand {
        ProxiedCommand(frame.value)
    }

    /// Commands about subscriptions are answered by messages, one for each channel.
    static func hasReply(_ command: ProxiedCommand) -> Bool {
        !command.isAboutSubscriptions
    }

    static func isReply(_ frame: RESPStream.Frame, to command: ProxiedCommand) -> Bool {
        !isMessage(frame.value)
    }

    static func reply(_ frame: RESPStream.Frame, to command: ProxiedCommand?, connection: Int) -> Reply {
        frame.value
    }

    /// Whether a value belongs to a subscription, and is not the reply to a command.
    private static func isMessage(_ value: Reply) -> Bool {
        if case .push = value { return true }
        guard case .array(let items) = value, let kind = items.first?.text, items.count >= 3 else { return false }
        return ["message", "subscribe", "unsubscribe"].contains { kind == $0 || kind == "p\($0)" || kind == "s\($0)" }
    }
}

extension RESPStream.Frame: ProxiedFrame {}
