/// A password, and where it comes from. No description of it shows the password.
package struct Password: Hashable, Sendable {
    /// Where a password comes from.
    package enum Source: Hashable, Sendable {
        /// Code, or the URL itself.
        case given
        /// The first line of this file.
        case file(String)
        /// The environment variable that the URL names.
        case variable(String)
        /// The environment variable that counts if the URL names no password.
        case fallback(String)
        /// A closure, which is asked at each login.
        case provider(PasswordProvider)
    }

    /// The password, as it was when the configuration was read; empty for a provider.
    package let text: String
    /// Where it comes from.
    package let source: Source

    /// The closure that returns the password; `nil` for the other sources.
    package var provider: PasswordProvider? {
        if case .provider(let provider) = source { provider } else { nil }
    }

    /// A password that has been read.
    package init(_ text: String, source: Source) {
        self.text = text
        self.source = source
    }
}

extension Password: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    /// A placeholder for the password.
    package var description: String { "password not shown" }
    /// A placeholder for the password.
    package var debugDescription: String { description }
    /// Without the password, for `dump` and debuggers.
    package var customMirror: Mirror { Mirror(self, children: ["source": source]) }
}
