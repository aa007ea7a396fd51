import DistributedLocks
import NetworkSupport

extension ProxyVariables {
    /// `nil` for a direct connection. A malformed URL is an error only where it applies.
    func proxy(for server: HostAddress) throws(LockError) -> Proxy? {
        guard let url, server.scope == .other else { return nil }
        let rules = exceptions.split(separator: ",").compactMap(NoProxyRule.init)
        guard !rules.contains(where: { $0.matches(server) }) else { return nil }
        return try Proxy(url: url.value, from: .variable(url.name, host: server.host))
    }
}
