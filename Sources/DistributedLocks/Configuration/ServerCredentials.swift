/// The user and password for a server. No description of it shows the password.
///
/// A password that comes from a file or an environment variable is reread for each connection, so that it can be
/// changed while a store is in use.
public struct ServerCredentials: Hashable, Sendable {
    /// The user; `nil` for the server's default user.
    public let user: String?
    /// The password, and where it comes from.
    package let secret: Password

    /// The password, as it was when the configuration was read.
    public var password: String { secret.text }

    /// Credentials with a fixed password.
    public init(user: String? = nil, password: String) {
        self.init(user: user, secret: Password(password, source: .given))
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
