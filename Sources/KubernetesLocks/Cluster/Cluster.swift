import DistributedLocks
import NetworkSupport

/// How to reach the Kubernetes API server: its address, its proxy, and the source of the credentials.
///
/// A configuration is resolved once, when the store is opened, so a later change of the current context does not move
/// the locks. Plain HTTP is allowed only to this machine.
struct Cluster: Sendable {
    /// The configuration, completed with the namespace and the context that are in use.
    let configuration: KubernetesConfiguration
    let address: HostAddress
    /// The prefix of all request paths, since some gateways serve a cluster below a path. Usually empty.
    let path: String
    /// `nil` without TLS, as behind `kubectl proxy`.
    let source: CredentialSource?
    /// `nil` for a direct connection.
    let proxy: Proxy?

    /// The path of the namespace's Leases.
    var leases: String { "/apis/coordination.k8s.io/v1/namespaces/\(configuration.namespace ?? "")/leases" }

    /// Resolves a configuration. Reads files, and may block while `kubectl` runs.
    init(_ given: KubernetesConfiguration, clock: LeaseClock) throws(LockError) {
        try given.validate()
        let context = try KubeContext(given, clock: clock)
        var configuration = given
        configuration.namespace = given.namespace ?? context.namespace ?? "default"
        configuration.context = context.name
        try configuration.validate()
        self.configuration = configuration
        let server = context.cluster["server"].string ?? ""
        let isPlain = server.hasPrefix("http://")
        let rest = server.dropFirst(isPlain ? 7 : server.hasPrefix("https://") ? 8 : 0)
        guard rest.utf8.allSatisfy({ (0x21...0x7E).contains($0) }),
            let url = try? ServerURL<KubernetesConfiguration>("kubernetes://\(rest)"),
            let address = try? url.hosts(port: isPlain ? 80 : 443).first, !isPlain || ServerName.host(address).isLocal
        else {
            throw .invalid(
                "the server of \(configuration.label) must be https://host[:port], or http:// on this machine"
            )
        }
        self.address = address
        path = url.path.split(separator: "/").map { "/" + $0 }.joined()
        source = isPlain ? nil : try CredentialSource(context)
        if let proxyURL = context.cluster["proxy-url"].string {
            proxy = try Proxy(url: proxyURL, from: .kubeconfig)
        } else {
            proxy = try given.proxyVariables.proxy(for: address)
        }
    }

    /// A server without TLS and credentials.
    init(_ configuration: KubernetesConfiguration, plain address: HostAddress) {
        self.configuration = configuration
        self.address = address
        path = ""
        source = nil
        proxy = nil
    }

    /// The dialer that resolves ``address`` and connects to it.
    func makeDialer(tls: ServerTLS?, on platform: ClientPlatform) throws(LockError) -> any Dialer {
        var configuration = configuration
        configuration.tls = tls
        if let proxy { return try ProxyDialer(proxy, to: address, configuration, on: platform) }
        guard tls != nil else { return platform.dialer }
        return try ChannelDialer(configuration, eventLoop: platform.executor.eventLoop, resolver: platform.lookups)
    }
}
