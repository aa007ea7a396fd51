import DistributedLocks
import NetworkSupport

/// The HTTP or SOCKS 5 proxy through which the API server is reached, parsed from its URL.
///
/// The URL may have a password, so neither errors nor reflection show it.
struct Proxy: Sendable, CustomReflectable {
    enum Scheme: String {
        case http, https, socks5, socks5h

        var defaultPort: Int {
            switch self {
            case .http: 80
            case .https: 443
            case .socks5, .socks5h: 1080
            }
        }
    }

    /// The setting that names the proxy, for error messages.
    enum Source {
        case kubeconfig
        /// The name of an environment variable, and the host of the API server that it applies to.
        case variable(String, host: String)
    }

    struct Login: Equatable {
        let user: String
        let password: String
    }

    let scheme: Scheme
    let address: HostAddress
    let login: Login?
    let source: Source

    /// Hides the login from reflection, and so from logs.
    var customMirror: Mirror { Mirror(self, children: []) }

    /// Reads `[scheme://][user[:password]@]host[:port]`. A path is ignored. No error repeats a part of the URL.
    init(url: String, from source: Source) throws(LockError) {
        let malformed = LockError.invalid(
            """
            the proxy of \(source) must be http://, https:// or socks5://[user:password@]host[:port], with the user \
            and password percent-encoded
            """
        )
        let parts = url.withoutUnseenEnds.split(separator: "://", maxSplits: 1, omittingEmptySubsequences: false)
        guard let rest = parts.last, let scheme = parts.count == 1 ? .http : Scheme(rawValue: parts[0].lowercased())
        else { throw malformed }
        let separator = rest.lastIndex(of: "@")
        let server = separator.map { rest[$0...].dropFirst() } ?? rest
        guard let address = Self.address(server, port: scheme.defaultPort) else { throw malformed }
        login = separator.flatMap { Self.login(rest[..<$0]) }
        guard separator == nil || login != nil else { throw malformed }
        self.scheme = scheme
        self.address = address
        self.source = source
    }

    func makeHandshake(to server: HostAddress) -> any TunnelHandshake {
        switch scheme {
        case .http, .https: ConnectHandshake(to: server, login: login)
        case .socks5, .socks5h: SOCKSHandshake(to: server, login: login)
        }
    }

    private static func address(_ text: Substring, port: Int) -> HostAddress? {
        let hosts = try? ServerURL<KubernetesConfiguration>("kubernetes://\(text)").hosts(port: port)
        return hosts?.count == 1 ? hosts?.first : nil
    }

    private static func login(_ text: Substring) -> Login? {
        let name = text.prefix { $0 != ":" }
        guard !text.contains(where: "/?#".contains), let user = PercentCoding.decode(name),
            let password = PercentCoding.decode(text[name.endIndex...].dropFirst())
        else { return nil }
        return Login(user: user, password: password)
    }
}

extension Proxy.Source: CustomStringConvertible {
    /// The name of the setting. A variable is often set for other traffic, so the text also says how to bypass it.
    var description: String {
        switch self {
        case .kubeconfig: "proxy-url"
        case .variable(let name, let host): "\(name) (to connect directly, add \(host) to NO_PROXY)"
        }
    }
}
