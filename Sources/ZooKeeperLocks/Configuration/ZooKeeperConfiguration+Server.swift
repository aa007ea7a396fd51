import DistributedLocks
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
                "the requested session timeout: how long locks outlive a silent client; by default servers grant 4s to 40s"
            ),
            .timeout,
            .connectWait,
            .choice("recipe", \.recipe, "the lock recipe, which decides the node names"),
            .choice(
                "path-mapping",
                \.pathMapping,
                "what a slash in the name of a lock does: it is percent-encoded (escaped), or separates nodes (nested)"
            ),
            .choice(
                "acl",
                \.access,
                "the ACL of new nodes: that of the URL's path (inherit), full access for all (open), or only for their creator"
            ),
            authenticationOption,
            .number(
                "session-bytes",
                \.limits.sessionBytes,
                ZooKeeperLimits.sessionByteRange,
                example: 1_000_000,
                "the limit on the node paths of all locks that a client holds or awaits; keep it below the servers' jute.maxbuffer"
            ),
        ] + URLOption.security

    /// A choice like the others, with its own error for those who ask for Kerberos.
    private static var authenticationOption: URLOption<ZooKeeperConfiguration> {
        let option = StoreOption(
            name: "auth",
            takes: "digest or sasl",
            example: "digest",
            usual: "digest",
            meaning: "how the user logs in: with the scheme digest, or with SASL DIGEST-MD5; Kerberos is not supported"
        )
        return URLOption(option) { (text, configuration) throws(LockError) in
            guard !["kerberos", "gssapi"].contains(text.lowercased()) else {
                throw .invalid("Kerberos is not supported; auth takes digest, or sasl for SASL DIGEST-MD5")
            }
            guard let authentication = ZooKeeperAuthentication(rawValue: text) else { throw option.invalidValue }
            configuration.authentication = authentication
        } written: { configuration in
            configuration.authentication == .digest ? nil : configuration.authentication.rawValue
        }
    }
}
