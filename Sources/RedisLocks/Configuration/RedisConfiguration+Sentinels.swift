import DistributedLocks
import NetworkSupport

extension RedisConfiguration {
    /// The configuration of the connections to the sentinels; `nil` for the other topologies.
    var forSentinels: RedisConfiguration? {
        guard let sentinels = topology.sentinels else { return nil }
        var configuration = self
        configuration.database = 0
        configuration.credentials = sentinels.credentials
        configuration.tls = sentinels.encryption == .likeServers ? tls : sentinels.ownTLS
        return configuration
    }

    package var currentPasswords: [String?] {
        [credentials, topology.sentinels?.credentials].map { try? $0?.secret.current() }
    }

    /// The dialer for the sentinels, with their TLS; `nil` for the other topologies.
    func sentinelDialer(on platform: ClientPlatform) throws(LockError) -> (any Dialer)? {
        guard let forSentinels else { return nil }
        return try Self.aboutSentinels { () throws(LockError) in
            try ChannelDialer(forSentinels, eventLoop: platform.executor.eventLoop, resolver: platform.lookups)
        }
    }

    /// Runs a step that concerns the sentinels, and says so in its error.
    static func aboutSentinels<Value>(_ step: () throws(LockError) -> Value) throws(LockError) -> Value {
        do {
            return try step()
        } catch {
            guard case .invalid(let reason) = error else { throw error }
            throw .invalid("for the sentinels: \(reason)")
        }
    }

    /// The options of `redis+sentinel://`. The user and the password are read together, after all options.
    static let sentinelOptions: [URLOption<RedisConfiguration>] = [
        sentinelOption("user", takes: "the name of a user", "watcher", "the user for the sentinels") {
            $0.credentials?.user
        },
        sentinelOption("password-file", takes: "as password-file", "/etc/dlock/sentinel", "their password, in a file") {
            if case .file(let path) = $0.credentials?.secret.source { path } else { nil }
        },
        sentinelOption("password-env", takes: "as password-env", "SECRET", "their password, in a variable") {
            if case .variable(let name) = $0.credentials?.secret.source { name } else { nil }
        },
        sentinelOption(
            "tls",
            takes: "on or off",
            "on",
            usual: "as for the servers",
            "whether the sentinels speak TLS; with on, no option for the servers' TLS counts for them",
            written: { $0.encryption == .likeServers ? nil : $0.encryption == .off ? "off" : "on" },
            read: { value, sentinels in
                sentinels.encryption = value == "on" ? .tls(RedisTLS()) : .off
                return value == "on" || value == "off"
            }
        ),
        sentinelTLS("ca", \.trustRoots, "/etc/ssl/ca.pem"),
        sentinelTLS("cert", \.certificateChain, "/etc/ssl/client.pem"),
        sentinelTLS("key", \.privateKey, "/etc/ssl/client.key"),
        sentinelTLS("server-name", \.serverName, "sentinel.example.org"),
        sentinelTLS("fingerprint", \.fingerprintList, RedisTLS.exampleFingerprint),
    ]

    private static func sentinelTLS(
        _ name: String,
        _ path: any WritableKeyPath<RedisTLS, String?> & Sendable,
        _ example: String
    ) -> URLOption<RedisConfiguration> {
        sentinelOption(
            name,
            takes: "as \(name), unless sentinel-tls is off",
            example,
            "\(name) for the sentinels; it implies sentinel-tls=on",
            written: { $0.ownTLS?[keyPath: path] },
            read: { value, sentinels in
                guard sentinels.encryption != .off else { return false }
                var tls = sentinels.ownTLS ?? RedisTLS()
                tls[keyPath: path] = value
                sentinels.encryption = .tls(tls)
                return true
            }
        )
    }

    /// `read` says whether the value is valid.
    private static func sentinelOption(
        _ name: String,
        takes: String,
        _ example: String,
        usual: String? = nil,
        _ meaning: String,
        written: @escaping @Sendable (RedisSentinels) -> String?,
        read: @escaping @Sendable (String, inout RedisSentinels) -> Bool = { _, _ in true }
    ) -> URLOption<RedisConfiguration> {
        let option = StoreOption(
            name: "sentinel-\(name)",
            takes: takes,
            example: example,
            usual: usual,
            meaning: "with Sentinel: \(meaning)"
        )
        return URLOption<RedisConfiguration>(option) { (value, configuration) throws(LockError) in
            guard var sentinels = configuration.topology.sentinels else {
                throw .invalid("\(option.name) is for sentinels only; write redis+sentinel://host,host,host/NAME")
            }
            guard read(value, &sentinels) else { throw option.invalidValue }
            configuration.topology = .sentinel(sentinels)
        } written: {
            $0.topology.sentinels.flatMap(written)
        }
    }
}
