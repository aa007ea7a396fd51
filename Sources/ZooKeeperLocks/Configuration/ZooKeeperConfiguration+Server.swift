package import NetworkSupport

extension ZooKeeperConfiguration: ServerConfiguration {
    package static let service = "ZooKeeper"
    package static let forms =
        "ZooKeeper servers are written zookeeper://host,host/path or zookeepers://host,host/path (with TLS)"
    package static let schemes = ["zookeeper", "zookeepers"]
    package static let usualPort = ZooKeeperAddress.defaultPort
    package static let needsUser = true
    /// A handshake moves the session to the server that answers it.
    package static let greetsOneByOne = true
    package static let usual = ZooKeeperConfiguration()

    package var serverNames: [ServerName] { addresses.map(\.serverName) }

    package static let options: [URLOption<ZooKeeperConfiguration>] =
        [
            .duration(
                "session-timeout",
                \.sessionTimeout,
                in: sessionTimeouts,
                "how long locks outlive a client that has gone silent, as it is asked for; servers grant 4s to 40s unless configured otherwise"
            ),
            .timeout,
            .connectWait,
            .choice("recipe", \.recipe, "the lock recipe whose names the nodes get"),
            .choice(
                "path-mapping",
                \.pathMapping,
                "what a slash in the name of a lock does: it is percent-encoded (escaped), or separates nodes (nested)"
            ),
            .choice(
                "acl",
                \.access,
                "the rights to the nodes: all clients have all of them (open), or only the client that made a node (creator)"
            ),
        ] + URLOption.security
}
