import LinuxTestSupport
import TestSupport

/// A proxy before a Redis server. It understands commands and replies of both versions of the protocol.
typealias RedisProxy = FaultProxy<ProxiedRedis>
typealias RedisProxyRule = ProxyRule<ProxiedRedis>

extension RedisProxy {
    /// All commands that have come, also those that a rule swallowed or held back, since `forget()`.
    var commands: [ProxiedCommand] { requests }

    /// How many commands of each name have come, since `forget()`.
    var counts: [String: Int] {
        commands.reduce(into: [:]) { $0[$1.name, default: 0] += 1 }
    }
}
