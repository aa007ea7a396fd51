/// A program's closure that returns the password for one login. Providers are equal only to themselves.
package final class PasswordProvider: Hashable, Sendable {
    /// For each call of the closure.
    package let timeout: Duration
    package let password: @Sendable () async throws -> String

    package init(timeout: Duration, _ password: @escaping @Sendable () async throws -> String) {
        self.timeout = timeout
        self.password = password
    }

    package static func == (lhs: PasswordProvider, rhs: PasswordProvider) -> Bool { lhs === rhs }

    package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
