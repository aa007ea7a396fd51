import NetworkSupport

/// Where a ZooKeeper server listens for clients.
public struct ZooKeeperAddress: Hashable, Sendable {
    /// A host name, or an IPv4 or IPv6 address without brackets.
    public var host: String
    /// A TCP port.
    public var port: Int

    /// The default port of a server.
    public static let defaultPort = 2_181
    /// The default port for TLS: the one that ZooKeeper's documentation uses. There is no standard one.
    public static let defaultTLSPort = 2_281

    /// A host and a port.
    public init(host: String, port: Int = ZooKeeperAddress.defaultPort) {
        self.host = host
        self.port = port
    }

    var serverName: ServerName { .host(HostAddress(host: host, port: port)) }
}

extension ZooKeeperAddress: CustomStringConvertible {
    /// `zk1:2181` or `[::1]:2181`.
    public var description: String { serverName.description }
}
