package import DistributedLocks
package import Logging

/// The common part of the configurations of all servers: what URLs can set, and what connecting needs.
package protocol ServerConfiguration: Sendable {
    /// The user and password; `nil` for none.
    var credentials: ServerCredentials? { get set }
    /// How connections are encrypted; `nil` if they are not.
    var tls: ServerTLS? { get set }
    /// How long one attempt to connect may take.
    var attemptTimeout: Duration { get }
    /// How long a request without a time limit waits for the very first connection.
    var connectWait: Duration { get }
    /// The servers, for messages and metrics, without user or password.
    var label: String { get }
    /// The URL in full, without a password.
    var publicURL: String { get }
    /// The configuration for a URL without options.
    static var usual: Self { get }
    /// The name of a server's address in the log: `redis.address`.
    static var addressKey: String { get }
    /// The scheme of URLs with TLS: `rediss`.
    static var tlsScheme: String { get }
    /// Whether servers are greeted one after the other: where each greeting invalidates the one before.
    static var greetsOneByOne: Bool { get }

    /// Checks the configuration without asking a server and without reading files.
    func validate() throws(LockError)

    /// Reads a URL.
    ///
    /// - Parameters:
    ///   - url: The URL.
    ///   - fallbackPasswordVariable: The environment variable of a password that the URL says nothing about.
    ///   - environment: Looks environment variables up; those of this process if `nil`.
    /// - Throws: `LockError.invalid` that says what is wrong and what would be right, without user and password.
    init(url: String, fallbackPasswordVariable: String?, environment: ((String) -> String?)?) throws(LockError)
}

extension ServerConfiguration {
    /// Whether the password was written down in the URL or in code, rather than read from a file or a variable.
    package var hasWrittenPassword: Bool { credentials?.secret.source == .given }

    /// The errors of the network for the users of these servers.
    package static var errorText: NetworkErrorText { NetworkErrorText(tlsScheme: tlsScheme + "://") }

    /// Reads URLs for a kind of store.
    ///
    /// - Parameters:
    ///   - passwordVariable: The environment variable of a password that a URL says nothing about.
    ///   - open: Opens the store of a configuration.
    /// - Returns: For `StoreKind.read`.
    package static func reader(
        passwordVariable: String,
        open: @escaping @Sendable (Self, Logger) throws(LockError) -> any LockStore
    ) -> @Sendable (String, @escaping StoreKind.Environment) throws(LockError) -> NamedStore {
        { (url, environment) throws(LockError) in
            let configuration = try Self(
                url: url,
                fallbackPasswordVariable: passwordVariable,
                environment: environment
            )
            return NamedStore(
                url: configuration.publicURL,
                hasWrittenPassword: configuration.hasWrittenPassword
            ) { (logger) throws(LockError) in
                try open(configuration, logger)
            }
        }
    }
}
