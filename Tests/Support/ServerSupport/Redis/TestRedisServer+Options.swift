import TestSupport

extension TestRedisServer {
    /// How a server is started.
    struct Options: Sendable {
        enum Persistence: Sendable {
            /// All data is lost when the server ends. Clients see an append-only file, so that they accept jobs.
            case none
            /// It writes nothing to disk, and clients see that.
            case off
            /// The stock snapshots, and so also those that clients ask for.
            case stock
            /// Every write is on disk before its reply is sent; nothing is lost when it is killed.
            case appendOnly
            /// It writes everything down when it is stopped; all is lost when it is killed.
            case snapshots
        }

        enum Role: Sendable {
            case standalone
            /// A node of a cluster.
            case node
            /// A sentinel, with the file ``TestRedisServer/sentinelFile``.
            case sentinel
        }

        var role = Role.standalone
        /// A port that the test has reserved, for clients that start before the server.
        var port: Int?
        /// The data that the server keeps when it ends.
        var persistence = Persistence.none
        /// Whether clients take it for a new server, and pause. Otherwise it gets the mark of an old one.
        var isNew = false
        /// Other arguments, such as `["--maxmemory", "10mb"]`.
        var arguments: [String] = []
        /// The password of the default user, or that of ``user``; the test's own connections use it.
        var password: String?
        /// The user of the test's own connections, one of ``accessRules``.
        var user: String?
        /// The lines of the file with users (`user alice on >secret ~lock:* +@all`).
        var accessRules: [String] = []
        /// A second port, with TLS.
        var tls: TLSPort?
        /// The server whose replica it is.
        var primary: TestRedisServer?
        /// Its wall clock, if a test sets that.
        var clock: FakeClock?
        /// The disk with its data, if a test fills that.
        var disk: SmallDisk?
        /// The machine at whose cable it listens, and whether it runs there or here.
        var cable: (machine: NetworkNamespace, isThere: Bool)?
    }

    /// The name of the configuration of a sentinel, in its folder.
    static let sentinelFile = "sentinel.conf"

    /// All arguments of the server. A setting that is not the stock one has a comment with its reason.
    var arguments: [String] {
        var words = [
            "--port", "\(port)", "--bind", host, "--unixsocket", socketPath, "--dir", process.dataFolder,
        ]
        // The stock delay would add 5 s to the start of each replica.
        words += ["--repl-diskless-sync-delay", "0"]
        // Protected mode refuses clients on another machine, unless the server has a password.
        if options.cable != nil { words += ["--protected-mode", "no"] }
        // Tests stall and reload a server with DEBUG. No client uses it.
        if kind != .redis6 { words += ["--enable-debug-command", "local"] }
        words += persistence
        if !options.accessRules.isEmpty {
            words += ["--aclfile", folder.file("users.acl")]
        } else if options.user == nil, let password = options.password {
            words += ["--requirepass", password]
        }
        if let primary = options.primary { words += replication(of: primary) }
        if let tls = options.tls, let tlsPort { words += encryption(tls, tlsPort) }
        switch options.role {
        case .standalone: break
        case .sentinel: words = [folder.file(Self.sentinelFile), "--sentinel"] + words
        case .node: words += clustering
        }
        return words + options.arguments
    }

    /// The stock snapshots depend on time and load, so a test could not know what a crash loses.
    /// `RedisDefaultsChaosTests` has them.
    private var persistence: [String] {
        switch options.persistence {
        case .none where options.role != .sentinel: return ["--save", "", "--appendonly", "yes", "--appendfsync", "no"]
        case .none, .off: return ["--save", ""]
        case .stock: return []
        // Redis 6.2 silently ignores the two numbers if they are one argument.
        case .snapshots: return ["--save", "86400", "1"]
        case .appendOnly:
            // The stock 64 MB would not fit on a small disk.
            let rewriting = options.disk == nil ? [] : ["--auto-aof-rewrite-min-size", "4mb"]
            return ["--save", "", "--appendonly", "yes", "--appendfsync", "always"] + rewriting
        }
    }

    private var clustering: [String] {
        var words = ["--cluster-enabled", "yes", "--cluster-config-file", folder.file("nodes.conf")]
        // The stock port, 10,000 above the server's, may be taken.
        words += ["--cluster-port", "\(busPort ?? 0)"]
        // With the stock 15 s, a stall of a busy machine could begin a failover.
        words += ["--cluster-node-timeout", "60000"]
        // A test must know which replica follows which primary.
        words += ["--cluster-allow-replica-migration", "no"]
        // The stock limit on a replica's age is ten node timeouts, so it would shrink when a test shortens those.
        words += ["--cluster-replica-validity-factor", "0"]
        return words
    }

    private func encryption(_ tls: TLSPort, _ port: Int) -> [String] {
        [
            "--tls-port", "\(port)", "--tls-auth-clients", tls.clients == .must ? "yes" : "no",
            "--tls-ca-cert-file", tls.certificates.authority.certificate,
            "--tls-cert-file", tls.certificates.server.certificate, "--tls-key-file", tls.certificates.server.key,
        ]
    }

    private func replication(of primary: TestRedisServer) -> [String] {
        var words = ["--replicaof", primary.host, "\(primary.port)"]
        if let user = primary.options.user { words += ["--masteruser", user] }
        if let password = primary.options.password { words += ["--masterauth", password] }
        return words
    }
}
