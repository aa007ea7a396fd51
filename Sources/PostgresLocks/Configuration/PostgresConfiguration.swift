public import DistributedLocks
package import NetworkSupport

/// The servers of a ``PostgresStore``, and how to talk to them. Start from a URL or a host.
///
/// Clients exclude each other only if they use the same server, ``database`` and ``schema``.
public struct PostgresConfiguration: Hashable, Sendable {
    /// Whether TLS is used and verified: libpq's `sslmode`.
    public enum SSLMode: String, CaseIterable, Sendable {
        /// No TLS.
        case disable
        /// TLS only if the server refuses a connection without it.
        case allow
        /// TLS if the server has it.
        case prefer
        /// Always TLS. The certificate is verified only if there are trust roots.
        case require
        /// The certificate must be from one of the trust roots.
        case verifyCA = "verify-ca"
        /// The certificate must also match the host name.
        case verifyFull = "verify-full"
    }

    /// Whether the login is bound to the TLS connection: libpq's `channel_binding`.
    public enum ChannelBinding: String, CaseIterable, Sendable {
        /// Never.
        case disable
        /// If the server offers it.
        case prefer
        /// Any other login is refused.
        case require
    }

    /// The connection pooler between the client and the server.
    public enum Pooler: String, CaseIterable, Sendable {
        /// A pooler is detected by the pid that it announces, and treated as ``transaction``.
        case auto
        /// Each connection keeps one server process, so notifications arrive.
        case session
        /// Connections share server processes, so the client polls.
        case transaction
    }

    /// Whether a client installs a missing schema, and upgrades an older one.
    public enum Installation: String, CaseIterable, Sendable {
        /// On first use. Only the owner of the routines upgrades, and only if no publication covers the schema.
        case auto
        /// An administrator runs ``PostgresSchema/sql``.
        case never
    }

    package var serverNames: [ServerName]
    /// The role, unless the ``credentials`` name one; `nil` for the name of the user of this process.
    public var user: String?
    /// The password; `nil` to look it up in the ``passwordFile``.
    public var credentials: ServerCredentials?
    /// A file in the format of `.pgpass`. It is reread for each login.
    public var passwordFile: String?
    /// The database; `nil` for the one with the name of the role, which then has to be given.
    public var database: String?
    /// The schema with the locks. All clients of a lock must use the same.
    public var schema = "dlock"
    /// Whether a missing schema is installed, and an older one upgraded.
    public var installation = Installation.auto
    /// The connection pooler between the client and the server.
    public var pooler = Pooler.auto
    /// Whether TLS is used and verified. Unix sockets never use it.
    public var sslMode = SSLMode.prefer
    /// The files and names for TLS. ``sslMode`` decides in place of their `verification`.
    public var certificates = ServerTLS()
    /// Whether the login is bound to the TLS connection.
    public var channelBinding = ChannelBinding.prefer
    /// libpq's `require_auth=password`: the login must use a clear-text password, and a server with TLS gets it even if
    /// it is not verified. Otherwise only a verified server does, or one on this machine.
    public var requiresClearTextLogin = false
    /// The name of the connection in `pg_stat_activity`.
    public var applicationName = "dlock"
    /// Command-line options for the server process: libpq's `options`.
    public var serverOptions: String?
    /// The timeout of one connection attempt.
    public var connectTimeout: Duration = .seconds(5) {
        didSet { explicitTimeouts.connect = connectTimeout }
    }
    /// How long a request without a timeout waits for the first connection.
    public var connectWait: Duration = .seconds(30)
    /// The request timeout: a later reply counts as lost.
    public var requestTimeout: Duration = .seconds(5) {
        didSet { explicitTimeouts.request = requestTimeout }
    }
    /// For how long a server grants no lock after a failover, a restore or `TRUNCATE`, so that the holders of lost locks
    /// have stopped; 30 s by default. A holder relies on its lease for at most this long without a renewal. All clients
    /// need the same value.
    ///
    /// `nil` turns the pause off: those events can then give two holders.
    public var restartGrace: Duration? = PostgresConfiguration.defaultRestartGrace
    /// Whether job marks, sequence numbers and detached leases must be on the standbys that have a replication slot
    /// before they count. If `false`, a failover can repeat a job.
    public var isDurable = true
    package private(set) var explicitTimeouts = ExplicitTimeouts()
}

extension PostgresConfiguration {
    /// Describes one server. Unlike ``init(url:)``, it reads no `PG*` variable and no file.
    ///
    /// - Parameters:
    ///   - host: A host name, an IP address, or the folder of a Unix socket.
    ///   - port: The port.
    ///   - user: The role.
    ///   - password: Its password, without percent-encoding.
    ///   - database: The database; by default the one with the name of the role.
    public init(host: String, port: Int = 5432, user: String, password: String? = nil, database: String? = nil) {
        self.init(serverNames: [ServerName(host: host, port: port)])
        (self.user, self.database) = (user, database)
        credentials = password.map { ServerCredentials(password: $0) }
    }
}

extension PostgresConfiguration: CustomStringConvertible {
    /// The servers and the database, without user or password.
    public var description: String { label }
}
