import DistributedLocks
import NetworkSupport

/// `HTTPS_PROXY` and `NO_PROXY`, as client-go reads them.
struct ProxyVariables: Hashable, Sendable, CustomReflectable {
    private struct Variable: Hashable {
        let name: String
        let value: String
    }

    private let url: Variable?
    private let exceptions: String

    /// The URL may have a password.
    var customMirror: Mirror { Mirror(self, children: []) }

    init(_ environment: (String) -> String?) {
        url = Self.first(of: ["HTTPS_PROXY", "https_proxy"], in: environment)
        exceptions = Self.first(of: ["NO_PROXY", "no_proxy"], in: environment)?.value ?? ""
    }

    /// `nil` for a direct connection. A malformed URL is an error only where it applies.
    func proxy(for server: HostAddress) throws(LockError) -> Proxy? {
        guard let url, server.scope == .other else { return nil }
        let rules = exceptions.split(separator: ",").compactMap(NoProxyRule.init)
        guard !rules.contains(where: { $0.matches(server) }) else { return nil }
        return try Proxy(url: url.value, from: .variable(url.name, host: server.host))
    }

    private static func first(of names: [String], in environment: (String) -> String?) -> Variable? {
        names.map { Variable(name: $0, value: environment($0) ?? "") }.first { !$0.value.isEmpty }
    }
}
