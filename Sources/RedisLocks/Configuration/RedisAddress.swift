import NetworkSupport

/// Where a Redis server listens.
public enum RedisAddress: Hashable, Sendable {
    /// A host name, or an IPv4 or IPv6 address without brackets, and a TCP port.
    case host(String, port: Int)
    /// The path of a socket on this machine.
    case unixSocket(String)

    /// The default port of a server.
    public static let defaultPort = 6_379

    var serverName: ServerName {
        switch self {
        case .host(let host, let port): .host(HostAddress(host: host, port: port))
        case .unixSocket(let path): .unixSocket(path)
        }
    }
}

extension RedisAddress: CustomStringConvertible {
    /// `db1:6379`, `[::1]:6379` or `/run/redis.sock`.
    public var description: String { serverName.description }
}
