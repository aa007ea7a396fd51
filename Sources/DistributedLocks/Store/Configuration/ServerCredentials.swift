/// The user and password for a server. No description of it shows the password.
///
/// A password that comes from a file, an environment variable or a closure is read again for each connection, so that
/// it can be changed while a store is in use.
public struct ServerCredentials: Hashable, Sendable {
    /// The user; `nil` for the server's default user.
    public let user: String?
    /// The password, and where it comes from.
    package let secret: Password

    /// The password, as it was when the configuration was read; empty if it comes from a closure.
    public var password: String { secret.text }

    /// Credentials with a fixed password.
    public init(user: String? = nil, password: String) {
        self.init(user: user, secret: Password(password, source: .given))
    }

    /// Credentials with a password that expires, such as the access token of a cloud provider.
    ///
    /// The closure is called for each login, after the server has accepted the connection. Calls can overlap, and
    /// never run on the store's event loop. If one throws or times out, that attempt fails, and the store retries as
    /// in an outage. Messages name only the type of the error, since its text may have a secret.
    ///
    /// - Parameters:
    ///   - user: The user.
    ///   - timeout: The timeout for one call, which is then cancelled. Keep it well below the lease: after a reconnect,
    ///     renewals wait for the login.
    ///   - password: Returns the password. Cache it there if that is expensive.
    public init(
        user: String? = nil,
        timeout: Duration = .seconds(5),
        password: @escaping @Sendable () async throws -> String
    ) {
        let provider = PasswordProvider(timeout: timeout, password)
        self.init(user: user, secret: Password("", source: .provider(provider)))
    }

    /// Credentials with a password from anywhere.
    package init(user: String?, secret: Password) {
        self.user = user
        self.secret = secret
    }
}

extension ServerCredentials: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    /// The user, and a placeholder for the password.
    public var description: String { "\(user ?? "default user") (password not shown)" }
    /// The user, and a placeholder for the password.
    public var debugDescription: String { description }
    /// Without the password, for `dump` and debuggers.
    public var customMirror: Mirror { Mirror(self, children: ["user": user as Any, "password": "not shown"]) }
}
