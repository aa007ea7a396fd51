import TestSupport

extension TestZooKeeperServer {
    /// How a server is started. Each default that differs from ``stock`` gives its reason.
    struct Options: Sendable {
        /// The unit of all times of the server, in milliseconds. Sessions end at a multiple of it. It is short so
        /// that tests can have sessions of a second.
        var tickTime = 200
        /// The longest session timeout that a client gets, in milliseconds. Twenty short ticks would let sessions
        /// expire on a busy machine.
        var maxSessionTimeout = Int(longLease / .milliseconds(1))
        /// How many connections one address may have; any number if 0, since parallel tests share one address.
        var maxConnections = 0
        /// How often empty containers are looked for, in milliseconds; once a minute if `nil`.
        var containerInterval: Int?
        /// A second port, with TLS.
        var tls: TLSPort?
        /// In an ensemble: after how many ticks without a word from the leader a follower gives up, and the other way
        /// round. This and ``initLimit`` make up for the short tick.
        var syncLimit = 25
        /// In an ensemble: after how many ticks a new leader and those who want to follow it give up on each other.
        var initLimit = 50
        /// The disk with its data, if a test fills that. In an ensemble, that of the first server.
        var disk: SmallDisk?
        /// In an ensemble: whether the last server only observes what the others agree on.
        var hasObserver = false
        /// Whether transactions are synced to the disk. No test cuts the power, and syncs stall beside a compiler.
        var syncsDisk = false
        /// The four-letter words that are allowed. Tests read sessions, watches and counters with them.
        var words = "*"
        /// The passwords of the SASL users, by their names; without any the server has no SASL.
        var saslUsers: [String: String] = [:]
        /// Other lines of the configuration file.
        var settings: [String: String] = [:]
        /// Other system properties, such as `zookeeper.authProvider.1` or `znode.container.maxNeverUsedIntervalMs`.
        var properties: [String: String] = [:]

        /// The settings of ZooKeeper's `zoo_sample.cfg`, and its defaults.
        static let stock = Options(
            tickTime: 2_000,
            maxSessionTimeout: 40_000,
            maxConnections: 60,
            syncLimit: 5,
            initLimit: 10,
            syncsDisk: true,
            words: "srvr"
        )
    }

    /// A place in an ensemble.
    struct Place: Sendable {
        /// The number of the server, from 1.
        var number: Int
        /// The lines `server.N` of the configuration file.
        var members: [String: String]
    }

    /// All lines of the configuration file.
    var configuration: [String: String] {
        var lines = [
            "tickTime": "\(options.tickTime)", "initLimit": "\(options.initLimit)", "syncLimit": "\(options.syncLimit)",
            "maxSessionTimeout": "\(options.maxSessionTimeout)", "maxClientCnxns": "\(options.maxConnections)",
            "dataDir": process.dataFolder, "clientPort": "\(port)", "clientPortAddress": "127.0.0.1",
            "4lw.commands.whitelist": options.words,
            // The HTTP servers of all test servers would need port 8080.
            "admin.enableServer": "false",
        ]
        if !options.saslUsers.isEmpty {
            lines["authProvider.1"] = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
        }
        lines.merge(place?.members ?? [:]) { $1 }
        lines.merge(encryption) { $1 }
        return lines.merging(options.settings) { $1 }
    }

    private var encryption: [String: String] {
        guard let tls = options.tls, let tlsPort else { return [:] }
        return [
            "secureClientPort": "\(tlsPort)", "secureClientPortAddress": "127.0.0.1",
            "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
            "ssl.clientAuth": tls.clients == .must ? "need" : "none",
            "ssl.keyStore.type": "PEM", "ssl.keyStore.location": folder.file("server.pem"),
            "ssl.trustStore.type": "PEM", "ssl.trustStore.location": tls.certificates.authority.certificate,
        ]
    }

    /// The server's system properties.
    private var properties: [String: String] {
        var all = [
            "zookeeper.forceSync": options.syncsDisk ? "yes" : "no", "org.slf4j.simpleLogger.showDateTime": "true",
            // If another process has taken the port, the test starts again on other ports at once.
            "zookeeper.electionPortBindRetry": "1",
        ]
        if !options.saslUsers.isEmpty {
            all["java.security.auth.login.config"] = folder.file("jaas.conf")
            // FIPS mode is the default from 3.9 on, and forbids DIGEST-MD5.
            all["zookeeper.fips-mode"] = "false"
        }
        if let interval = options.containerInterval { all["znode.container.checkIntervalMs"] = "\(interval)" }
        return all.merging(options.properties) { $1 }
    }

    /// The words that start the server.
    var command: [String] {
        get throws {
            let encryption = ["netty-codec", "netty-resolver", "netty-transport-native-unix-common"]
            let libraries = ["zookeeper", "slf4j-simple"] + (options.tls == nil ? [] : encryption)
            return [try JavaProgram.executable("java")] + JavaProgram.options + properties.map { "-D\($0)=\($1)" } + [
                "-cp", try JavaProgram.classPath(libraries), "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                folder.file("zoo.cfg"),
            ]
        }
    }
}
