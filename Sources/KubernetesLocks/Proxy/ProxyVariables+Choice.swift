import DistributedLocks
import NetworkSupport

extension ProxyVariables {
    /// The proxy that `HTTPS_PROXY` names for `server`; `nil` for a direct connection, as to loopback and to the hosts
    /// of `NO_PROXY`. A malformed URL is an error only if the proxy would be used.
    func proxy(for server: HostAddress) throws(LockError) -> Proxy? {
        guard let url, server.scope == .other else { return nil }
        let rules = exceptions.split(separator: ",").compactMap(NoProxyRule.init)
        guard !rules.contains(where: { $0.matches(server) }) else { return nil }
        return try Proxy(url: url.value, from: .variable(url.name, host: server.host))
    }
}
