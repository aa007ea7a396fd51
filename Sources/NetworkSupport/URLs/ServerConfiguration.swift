package import DistributedLocks

/// The configuration of one kind of server: how its URLs are written, what they can set, and what connecting needs.
package protocol ServerConfiguration: Sendable {
    /// The kind of server: `Redis`.
    static var service: String { get }
    /// How a server is written, for messages: a sentence without a full stop.
    static var forms: String { get }
    /// The schemes of the URLs, in lower case. The first one is the usual one, and the second one the same with TLS.
    static var schemes: [String] { get }
    /// The port that examples in messages have.
    static var usualPort: Int { get }
    /// Whether a password counts only together with a user.
    static var needsUser: Bool { get }
    /// Whether servers are greeted one after the other: where each greeting invalidates the one before.
    static var greetsOneByOne: Bool { get }
    /// The options that a URL can have after the question mark.
    static var options: [URLOption<Self>] { get }
    /// Further options of a URL, which the configuration reads by itself, or ignores.
    static var otherOptionNames: [String] { get }
    /// The user that a connection has without a login. A URL may name it without a password.
    static var userWithoutLogin: String? { get }
    /// Whether the driver starts TLS on an open connection; see ``Transport/startTLS()``.
    static var negotiatesTLS: Bool { get }
    /// The pause between logins that a server keeps rejecting.
    static var longestLoginPause: Duration { get }
    /// The configuration for a URL without options.
    static var usual: Self { get }

    /// The servers, in the order of the URL.
    var serverNames: [ServerName] { get }
    /// The user and password; `nil` for none.
    var credentials: ServerCredentials? { get set }
    /// The passwords that a login would use now. Files and variables are reread. A closure is not asked: its tokens
    /// may differ each time, which would defeat the backoff of rejected logins.
    var currentPasswords: [String?] { get }
    /// How connections are encrypted; `nil` if they are not.
    var tls: ServerTLS? { get set }
    /// An answer that takes longer counts as lost.
    var requestTimeout: Duration { get set }
    /// The timeouts that the user has set.
    var explicitTimeouts: ExplicitTimeouts { get }
    /// How long a request without a time limit waits for the very first connection.
    var connectWait: Duration { get set }
    /// How long one attempt to connect may take.
    var attemptTimeout: Duration { get }
    /// The servers, for messages and metrics, without user or password.
    var label: String { get }
    /// The URL in full, without a password.
    var publicURL: String { get }

    /// Whether a text names these servers without one of the ``schemes``.
    static func isOtherNotation(_ text: String) -> Bool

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
    static var plainScheme: String { schemes[0] }
    static var tlsScheme: String { schemes.dropFirst().first ?? plainScheme }
    package static var otherOptionNames: [String] { [] }
    package static var userWithoutLogin: String? { nil }
    package static var negotiatesTLS: Bool { false }
    package static var longestLoginPause: Duration { .seconds(4) }
    package static func isOtherNotation(_ text: String) -> Bool { false }
    package var currentPasswords: [String?] { [try? credentials?.secret.current()] }

    /// Applies the values of those ``options`` that have one.
    package mutating func read(options values: [String: String]) throws(LockError) {
        for option in Self.options {
            if let value = values[option.option.name] { try option.read(value, &self) }
        }
    }

    /// Whether the password was written down in the URL or in code, rather than read from a file or a variable.
    package var hasWrittenPassword: Bool { credentials?.secret.source == .given }

    /// How long a server may be silent before another connection has to be made, so that these leases are still renewed
    /// in time, and waiters miss less than three heartbeats.
    ///
    /// A longer `timeout` says that replies are slow, and a new connection would be no faster. The limit then grows as
    /// far as the lease allows: a renewal is due after a third of it, a command is stopped 5 s before its end, and 3 s
    /// remain for a new connection.
    package func silenceLimit(for leases: [Duration]) -> Duration {
        let shortest = leases.min() ?? .seconds(20)
        let usual = min(max(shortest / 4, .milliseconds(500)), .seconds(5), requestTimeout * 2)
        return max(usual, min(requestTimeout, shortest * 2 / 3 - .seconds(8)))
    }

    /// The user as it stands before the hosts.
    package var userPart: String { credentials?.user.map { PercentCoding.encode($0) + "@" } ?? "" }

    /// The options as they stand at the end of the URL; usual ones are left out.
    package var query: String {
        let options = Self.options.compactMap { option in
            option.written(self).map { "\(option.option.name)=\(PercentCoding.encode($0, also: "/:"))" }
        }
        return options.isEmpty ? "" : "?" + options.joined(separator: "&")
    }

    /// The URL up to the end of its hosts; the suffix ends its scheme.
    package func hostsURL(user: String, suffix: String = "") -> String {
        let hosts = serverNames.map { PercentCoding.encode("\($0)", also: ":[]") }.joined(separator: ",")
        return "\(tls == nil ? Self.plainScheme : Self.tlsScheme)\(suffix)://\(user)\(hosts)"
    }

    /// Checks that there are servers, and that each one is named once and in a valid form.
    package func validateServers() throws(LockError) {
        let (names, service) = (serverNames, Self.service)
        guard !names.isEmpty else { throw .invalid("name a \(service) server: \(Self.plainScheme)://host") }
        for name in names { try name.validate(service: service, usualPort: Self.usualPort) }
        guard Set(names).count == names.count else { throw .invalid("a \(service) server is named more than once") }
    }

    /// Checks the values of the options, the credentials, and TLS. The error names the option.
    package func validateOptions() throws(LockError) {
        for option in Self.options { try option.check(self) }
        try credentials?.validate(service: Self.service, needsUser: Self.needsUser)
        try tls?.validate()
    }
}
