import DistributedLocks

/// The settings of a client, for any store. What is `nil` has its default.
struct ClientOptions: Sendable {
    /// The paths of PEM files.
    struct TLS: Sendable {
        var authority: String
        var identity: TestCertificates.Pair?
        /// The name that the server's certificate must have, in place of the host.
        var serverName: String?
    }

    /// Hosts with their ports, in place of the server's address.
    var hosts: String?
    /// How long its locks outlive it. On ZooKeeper that is the session timeout; other URLs have no lease.
    var lease: Duration?
    /// Also the timeout of an attempt to connect.
    var requestTimeout: Duration?
    var connectWait: Duration?
    var passwordFile: String?
    /// `dlock` warns of one in `--store`.
    var avoidsPasswordInURL = false
    var tls: TLS?
    /// It decides the order in which the client tries hosts and addresses. No URL has it.
    var random = RandomSource.system

    /// For tests that are not about the speed of this machine.
    static let patient = ClientOptions(lease: .seconds(40), requestTimeout: .seconds(40))

    /// The configuration of its service.
    var configuration: LockConfiguration {
        var configuration = LockConfiguration()
        if let lease { configuration.ttl = lease }
        return configuration
    }

    /// The options of a URL that all stores have.
    var timeouts: KeyValuePairs<String, String?> {
        ["timeout": requestTimeout?.writtenText, "connect-wait": connectWait?.writtenText]
    }

    /// Those that all stores have but Kubernetes, which has them in its kubeconfig.
    var credentials: KeyValuePairs<String, String?> {
        [
            "password-file": passwordFile, "ca": tls?.authority, "cert": tls?.identity?.certificate,
            "key": tls?.identity?.key, "server-name": tls?.serverName,
        ]
    }

    /// The query of a URL, with its question mark, of the options that have a value.
    static func query(_ lists: KeyValuePairs<String, String?>...) -> String {
        let options = lists.joined().compactMap { name, value in value.map { "\(name)=\($0)" } }
        return options.isEmpty ? "" : "?" + options.joined(separator: "&")
    }
}
