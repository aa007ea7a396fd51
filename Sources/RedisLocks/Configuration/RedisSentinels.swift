public import DistributedLocks

/// How a client queries sentinels for the primary.
public struct RedisSentinels: Hashable, Sendable {
    /// How the connections to the sentinels are encrypted.
    public enum Encryption: Hashable, Sendable {
        /// As ``RedisConfiguration/tls`` says for the servers.
        case likeServers
        /// Not at all.
        case off
        /// With settings of their own.
        case tls(RedisTLS)
    }

    /// The default port of a sentinel.
    public static let defaultPort = 26_379

    /// The name under which the sentinels watch the primary (`sentinel monitor NAME …`).
    public var primaryName: String
    /// The user and password for the sentinels; `nil` if they require none. They never get those of the servers.
    public var credentials: RedisCredentials?
    /// How the connections to the sentinels are encrypted.
    public var encryption = Encryption.likeServers

    /// Sentinels without a password.
    public init(primaryName: String) {
        self.primaryName = primaryName
    }

    /// The settings of ``Encryption/tls(_:)``.
    var ownTLS: RedisTLS? { if case .tls(let tls) = encryption { tls } else { nil } }
}
