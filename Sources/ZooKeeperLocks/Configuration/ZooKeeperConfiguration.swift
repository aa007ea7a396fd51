public import DistributedLocks
package import NetworkSupport

/// Where the ZooKeeper servers are, and how to talk to them.
public struct ZooKeeperConfiguration: Hashable, Sendable {
    /// The servers of one ensemble, which are tried in random order until one has accepted the session.
    public var addresses: [ZooKeeperAddress]
    /// The node that all locks are below, such as `/app/locks`; it is created if it is not there. Empty for the root.
    public var chroot = ""
    /// The user and password; `nil` for none.
    public var credentials: ZooKeeperCredentials?
    /// How the ``credentials`` are proved to the servers.
    public var authentication = ZooKeeperAuthentication.digest
    /// How connections are encrypted; `nil` if they are not.
    public var tls: ZooKeeperTLS?
    /// The requested session timeout: how long the locks of a client outlive it. Servers clamp it to their limits, 4 to
    /// 40 seconds by default.
    ///
    /// If no server answers for up to a third of it, holders keep their locks, and no work is cancelled.
    public var sessionTimeout: Duration = .seconds(30)
    /// The request timeout: a later reply counts as lost.
    public var requestTimeout: Duration = .seconds(5) {
        didSet { explicitTimeouts.request = requestTimeout }
    }
    package private(set) var explicitTimeouts = ExplicitTimeouts()
    /// How long a request without a timeout waits for the first connection. After that, it waits for a reconnect
    /// without a limit.
    public var connectWait: Duration = .seconds(30)
    /// The lock recipe, which decides the node names.
    public var recipe = ZooKeeperRecipe.curator
    /// What a `/` in the name of a lock means.
    public var pathMapping = ZooKeeperPathMapping.escaped
    /// The ACL of the nodes that are created.
    public var access = ZooKeeperAccess.inherit
    /// The limits on memory, request size and session size.
    public var limits = ZooKeeperLimits()

    /// The valid range of ``sessionTimeout``.
    public static let sessionTimeouts = Duration.seconds(1)...Duration.seconds(3_600)

    /// Makes a configuration; all other settings have their defaults.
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

    /// Checks the configuration without contacting a server and without reading files.
    ///
    /// - Throws: `LockError.invalid` with the mistake and its remedy.
    package func validate() throws(LockError) {
        try validateServers()
        try ZooKeeperPath.validate(chroot: chroot)
        try validateOptions()
        try limits.validate()
        try validateAuthentication()
        guard recipe != .kazooSemaphore || pathMapping == .escaped else {
            throw .invalid(
                "recipe=kazoo-semaphore takes whatever is below the node of a name for a permit, so that no name can be below another: leave path-mapping=nested out, and write the path above the names into the URL (zookeeper://host/path)"
            )
        }
        guard access != .creator || credentials != nil || tls?.certificateChain != nil else {
            throw .invalid(
                "acl=creator needs a client that authenticates: zookeeper://user@host with password-file or password-env, or a client certificate (cert, key)"
            )
        }
    }

    private func validateAuthentication() throws(LockError) {
        guard authentication == .sasl else { return }
        guard MD5Hash.isAvailable else {
            throw .invalid("auth=sasl needs the trait ZooKeeperSASL of the package swift-distributed-locks")
        }
        guard credentials != nil else {
            throw .invalid(
                "auth=sasl needs a user and password: zookeeper://user@host with password-file or password-env; Kerberos is not supported"
            )
        }
    }
}

extension ZooKeeperConfiguration: CustomStringConvertible {
    /// The ``label``.
    public var description: String { label }
}
