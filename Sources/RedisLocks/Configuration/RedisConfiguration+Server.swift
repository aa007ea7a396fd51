import DistributedLocks
package import NetworkSupport

extension RedisConfiguration: ServerConfiguration {
    package static let service = "Redis"
    package static let forms =
        "a Redis server is written redis://host, rediss://host (with TLS) or redis+unix:///socket"
    /// Valkey is the same to us.
    package static let schemes = [
        "redis", "rediss", "valkey", "valkeys", "redis+unix", "valkey+unix", "unix",
        "redis+sentinel", "rediss+sentinel", "valkey+sentinel", "valkeys+sentinel",
        "redis+cluster", "rediss+cluster", "valkey+cluster", "valkeys+cluster",
    ]
    package static let usualPort = RedisAddress.defaultPort
    package static let needsUser = false
    package static let greetsOneByOne = false
    package static let usual = RedisConfiguration()
    package static let userWithoutLogin: String? = "default"

    /// Options that other drivers have in an application's URL, and that have no effect here. None selects another
    /// server or other keys. Certificates are verified whatever these say, so none weakens a check either.
    package static let otherOptionNames = [
        "ssl_cert_reqs", "ssl_check_hostname", "family", "protocol", "encoding", "decode_responses", "socket_timeout",
        "socket_connect_timeout", "socket_keepalive", "retry_on_timeout", "health_check_interval", "max_connections",
        "dial_timeout", "read_timeout", "write_timeout", "max_retries", "pool_size", "pool_timeout", "min_idle_conns",
        "max_idle_conns", "conn_max_idle_time", "conn_max_lifetime", "maxRetriesPerRequest", "enableReadyCheck",
        "lazyConnect", "keepAlive",
    ]

    package var serverNames: [ServerName] { addresses.map(\.serverName) }

    package static let options: [URLOption<RedisConfiguration>] =
        [
            databaseOption,
            .text(
                "prefix",
                \.keyPrefix,
                takes: "a text of up to \(maximumPrefixLength) bytes",
                example: "app:",
                isValid: { $0.utf8.count <= maximumPrefixLength },
                "the prefix of every lock name"
            ),
            .timeout,
            .timeout(
                "connect-timeout",
                \.connectTimeout,
                explicit: \.connect,
                "the timeout for connecting to a server"
            ),
            .connectWait,
            .number(
                "replicas",
                \.requiredReplicas,
                0...1_000,
                example: 1,
                "how many replicas must confirm each grant and each renewal"
            ),
            .duration("replica-timeout", \.replicaTimeout, "the timeout for that confirmation; less than timeout"),
            restartGraceOption,
            durabilityOption,
            .text(
                "client-name",
                \.clientName,
                takes: "1 to \(maximumClientNameLength) printable ASCII characters without spaces",
                example: "job-1",
                isValid: { name in
                    (1...maximumClientNameLength).contains(name.utf8.count)
                        && name.utf8.allSatisfy { (0x21...0x7E).contains($0) }
                },
                "how the connection appears in the server's list of clients"
            ),
            addressMapOption,
        ] + URLOption.security + sentinelOptions

    /// A path of a socket cannot be followed by a database, which is therefore an option. redis-py takes it with a
    /// host too.
    private static let databaseOption = {
        let range = 0...Int(Int32.max)
        let option = StoreOption(
            name: "db",
            takes: "a number from 0 to \(range.upperBound)",
            example: "1",
            usual: "0",
            meaning: "the database; with a host it can also follow a slash: redis://host/1"
        )
        return URLOption<RedisConfiguration>(option) { (value, configuration) throws(LockError) in
            guard let number = decimal(value[...]), range.contains(number) else { throw option.invalidValue }
            guard configuration.database == 0 || configuration.database == number else {
                throw .invalid("the Redis URL names two databases; write either redis://host/2 or ?db=2")
            }
            configuration.database = number
        } check: { (configuration) throws(LockError) in
            guard range.contains(configuration.database) else {
                throw .invalid("the database of Redis is a number from 0 to \(range.upperBound)")
            }
        } written: {
            $0.isSocket && $0.database != 0 ? "\($0.database)" : nil
        }
    }()
}
