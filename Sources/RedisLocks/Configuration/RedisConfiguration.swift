public import DistributedLocks
package import NetworkSupport

/// Where the Redis server is, and how to talk to it.
public struct RedisConfiguration: Hashable, Sendable {
    /// Any number of hosts, which are tried in turn until a writable server answers, or one socket. With another
    /// ``topology`` they are the sentinels, or some nodes of the cluster.
    public var addresses: [RedisAddress]
    /// The topology: what the addresses refer to.
    public var topology = RedisTopology.server
    /// Where to connect for each address that a sentinel or a cluster node announces, as behind NAT or a tunnel. With
    /// TLS the certificate still must be for the announced host.
    public var addressMap: [RedisAddress: RedisAddress] = [:]
    /// The user and password; `nil` if the server requires none.
    public var credentials: RedisCredentials?
    /// Which of the server's databases the locks are in.
    public var database = 0
    /// How connections are encrypted; `nil` if they are not.
    public var tls: RedisTLS?
    /// The name of this client in `CLIENT LIST`. No spaces or control characters.
    public var clientName = "dlock"
    /// The prefix of every lock name, so that several applications can share a server.
    public var keyPrefix = ""
    /// The timeout for connecting to a server and authenticating.
    public var connectTimeout: Duration = .seconds(5) {
        didSet { explicitTimeouts.connect = connectTimeout }
    }
    /// How long a request without a timeout waits for the first connection. After that, it waits for a reconnect
    /// without a limit.
    public var connectWait: Duration = .seconds(30)
    /// The request timeout: a later reply counts as lost.
    public var requestTimeout: Duration = .seconds(5) {
        didSet { explicitTimeouts.request = requestTimeout }
    }
    package private(set) var explicitTimeouts = ExplicitTimeouts()
    /// How many replicas must acknowledge a grant and every renewal.
    public var requiredReplicas = 0
    /// The timeout for that acknowledgement; less than ``requestTimeout``.
    public var replicaTimeout: Duration = .seconds(1)
    /// For how long a server that may have lost locks grants none, so that their holders have stopped; 30 s by default.
    /// A holder relies on its lease for at most this long without a renewal. All clients need the same value.
    ///
    /// `nil` turns the pause off: a restart, a failover or an eviction can then give two holders.
    public var restartGrace: Duration? = RedisConfiguration.defaultRestartGrace {
        didSet { hasExplicitGrace = true }
    }
    /// A grace that the user has set also applies to a new server on this machine.
    package private(set) var hasExplicitGrace = false
    /// Whether job marks, sequence numbers and detached leases must be on the replicas and on disk before they count.
    /// A server that cannot keep them then refuses them. If `false`, a crash or a failover can repeat a job.
    public var isDurable = true
    /// The memory limits.
    public var limits = RedisLimits()

    /// The longest ``keyPrefix``, in bytes of UTF-8.
    static let maximumPrefixLength = 256
    /// The longest ``clientName``, in bytes.
    static let maximumClientNameLength = 256

    /// Makes a configuration; all other settings have their defaults.
    public init(addresses: [RedisAddress] = [.host("localhost", port: RedisAddress.defaultPort)]) {
        self.addresses = addresses
    }

    /// How long one attempt to connect may take: of several hosts each gets its share, so that one that does not answer
    /// does not keep requests from the next.
    package var attemptTimeout: Duration {
        namesGroup ? min(connectTimeout, requestTimeout / (addresses.count + 1)) : connectTimeout
    }

    /// Whether the addresses are several servers of one replication group.
    var namesGroup: Bool { topology == .server && addresses.count > 1 }

    /// Checks the configuration without contacting a server and without reading files.
    ///
    /// - Throws: `LockError.invalid` with the mistake and its remedy.
    package func validate() throws(LockError) {
        try validateServers()
        try validateSocket()
        try validateOptions()
        try validateTopology()
        try limits.validate()
        guard requiredReplicas == 0 || replicaTimeout < requestTimeout else {
            throw .invalid(
                "replica-timeout (\(replicaTimeout.writtenText)) must be shorter than timeout (\(requestTimeout.writtenText))"
            )
        }
    }

    /// Whether the server listens on a socket of this machine.
    var isSocket: Bool { if case .unixSocket = addresses.first { true } else { false } }

    private func validateTopology() throws(LockError) {
        guard topology == .server || !isSocket else {
            throw .invalid("sentinels and the nodes of a cluster must be hosts, not sockets")
        }
        guard let name = topology.sentinels?.primaryName else { return }
        guard (1...256).contains(name.utf8.count), name.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7F }) else {
            throw .invalid(
                "name the primary that the sentinels watch, without spaces: redis+sentinel://host,host,host/NAME"
            )
        }
        try Self.aboutSentinels { () throws(LockError) in try forSentinels?.validateOptions() }
    }

    private func validateSocket() throws(LockError) {
        let sockets = addresses.count { if case .unixSocket = $0 { true } else { false } }
        guard sockets == 0 || addresses.count == 1 else {
            throw .invalid("name one socket, or any number of hosts: redis+unix:///run/redis.sock or redis://host,host")
        }
        guard sockets == 0 || tls == nil else {
            throw .invalid("there is no TLS on a socket of this machine; leave it out, or name a host: rediss://host")
        }
    }
}

extension RedisConfiguration: CustomStringConvertible {
    /// The ``label``.
    public var description: String { label }
}
