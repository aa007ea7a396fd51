public import DistributedLocks

/// How a client asks sentinels for the primary.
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

    /// Where a sentinel listens if nothing else is said.
    public static let defaultPort = 26_379

    /// The name under which the sentinels watch the primary (`sentinel monitor NAME …`).
    public var primaryName: String
    /// The user and password for the sentinels; `nil` if they want none. They never get those of the servers.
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
