public import DistributedLocks
import NetworkSupport

/// Where the ZooKeeper servers are, and how to talk to them.
public struct ZooKeeperConfiguration: Hashable, Sendable {
    /// The servers of one ensemble, which are tried in random order until one has accepted the session.
    public var addresses: [ZooKeeperAddress]
    /// The node that all locks are below, such as `/app/locks`; it is created if it is not there. Empty for the root.
    public var chroot = ""
    /// The user and password of the scheme `digest`; `nil` for none.
    public var credentials: ZooKeeperCredentials?
    /// How connections are encrypted; `nil` if they are not.
    public var tls: ZooKeeperTLS?
    /// How long the locks of a client outlive it, as it is asked for: servers have limits of their own, 4 to 40 seconds
    /// unless they have been changed, and take the nearest.
    ///
    /// If no server answers for up to a third of it, holders keep their locks, and no work is ended.
    public var sessionTimeout: Duration = .seconds(30)
    /// An answer that takes longer counts as lost.
    public var requestTimeout: Duration = .seconds(5)
    /// How long a request without a time limit waits for the very first connection; once there has been one, it waits
    /// on.
    public var connectWait: Duration = .seconds(30)
    /// Which lock recipe's names the nodes get.
    public var recipe = ZooKeeperRecipe.curator
    /// What a `/` in the name of a lock means.
    public var pathMapping = ZooKeeperPathMapping.escaped
    /// The rights to the nodes that are created.
    public var access = ZooKeeperAccess.open
    /// How much is kept in memory, and sent.
    public var limits = ZooKeeperLimits()

    /// What is possible for ``sessionTimeout``.
    public static let sessionTimeouts = Duration.seconds(1)...Duration.seconds(3_600)

    /// Everything else as it usually is.
    public init(addresses: [ZooKeeperAddress] = [ZooKeeperAddress(host: "localhost")]) {
        self.addresses = addresses
    }

    /// How long connecting to one address and the handshake with it may take.
    ///
    /// Each of several addresses gets its share of the time that a request has, and a holder gets at least two attempts
    /// within a third of the session timeout; but no attempt has less than half a second, if a request has that much.
    package var attemptTimeout: Duration {
        let share = min(sessionTimeout / 6, requestTimeout / (addresses.count + 1))
        return max(share, min(.milliseconds(500), requestTimeout))
    }

    /// Checks the configuration without asking a server and without reading files.
    ///
    /// - Throws: `LockError.invalid` that says what is wrong and what would be right.
    public func validate() throws(LockError) {
        try validateServers()
        try ZooKeeperPath.validate(chroot: chroot)
        try validateOptions()
        try limits.validate()
        guard recipe != .kazooSemaphore || pathMapping == .escaped else {
            throw .invalid(
                "recipe=kazoo-semaphore takes whatever is below the node of a name for a permit, so that no name can be below another: leave path-mapping=nested out, and write the path above the names into the URL (zookeeper://host/path)"
            )
        }
        guard access == .open || credentials != nil || tls?.certificateChain != nil else {
            throw .invalid(
                "acl=creator needs a client that authenticates: zookeeper://user@host with password-file or password-env, or a client certificate (cert, key)"
            )
        }
    }
}

extension ZooKeeperConfiguration: CustomStringConvertible {
    /// The ``label``.
    public var description: String { label }
}
