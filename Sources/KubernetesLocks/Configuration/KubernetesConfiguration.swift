public import DistributedLocks
package import NetworkSupport

/// The cluster and the namespace of the locks.
///
/// In a pod, the store uses the pod's service account, unless a kubeconfig or a context is named here or in
/// `KUBECONFIG`. Elsewhere it uses `~/.kube/config`. It follows `proxy-url`, `HTTPS_PROXY` and `NO_PROXY`.
public struct KubernetesConfiguration: Hashable, Sendable {
    /// The namespace; by default that of the pod or the context.
    public var namespace: String?
    /// The context of the kubeconfig; by default its current one. Another cluster has other locks.
    public var context: String?
    /// The path of a kubeconfig, in place of `KUBECONFIG`.
    public var kubeconfig: String?
    /// The folder with a pod's `token`, `ca.crt` and `namespace`.
    public var serviceAccountFolder = "/var/run/secrets/kubernetes.io/serviceaccount"
    /// By how much the clocks of the API servers may differ or jump. With `nil` exclusion does not depend on them,
    /// and a client has to watch a dead holder for its whole lease.
    public var clockMargin: Duration? = .seconds(10)
    /// The request timeout: a later reply counts as lost.
    public var requestTimeout = Duration.seconds(5) {
        didSet { explicitTimeouts.request = requestTimeout }
    }
    package private(set) var explicitTimeouts = ExplicitTimeouts()
    /// How long a request without a timeout waits for the first connection.
    public var connectWait = Duration.seconds(30)

    /// The environment variables that select the cluster.
    var variables: [String: String] = [:]
    let proxyVariables: ProxyVariables
    /// The TLS settings of the current credentials. Set only in the copy that a dialer gets.
    package var tls: ServerTLS?

    /// Describes a namespace, with the environment of this process.
    public init(namespace: String? = nil) {
        self.init(environment: processVariable)
        self.namespace = namespace
    }

    /// Reads `kubernetes:` or `kubernetes://namespace`, with options.
    ///
    /// - Throws: `LockError.invalid` for a malformed URL.
    public init(url: String) throws(LockError) {
        try self.init(url: url, fallbackPasswordVariable: nil, environment: nil)
    }

    private init(environment: (String) -> String?) {
        proxyVariables = ProxyVariables(environment)
        for name in ["KUBECONFIG", "KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT", "HOME", "PATH"] {
            variables[name] = environment(name).flatMap { $0.isEmpty ? nil : $0 }
        }
    }
}

extension KubernetesConfiguration: ServerConfiguration {
    package static let service = "Kubernetes"
    package static let forms = "a Kubernetes store is written kubernetes: or kubernetes://namespace"
    package static let schemes = ["kubernetes"]
    package static let usualPort = 443
    package static let needsUser = false
    package static let greetsOneByOne = false
    package static let usual = KubernetesConfiguration { _ in nil }

    package static let options: [URLOption<Self>] = [
        optional(
            \.context,
            StoreOption(
                name: "context",
                takes: "a name",
                example: "prod",
                meaning: "the context of the kubeconfig, in place of its current one"
            )
        ),
        optional(
            \.kubeconfig,
            StoreOption(
                name: "kubeconfig",
                takes: "a path",
                example: "/etc/kubeconfig",
                meaning: "the kubeconfig, in place of KUBECONFIG"
            )
        ),
        .text(
            "service-account",
            \.serviceAccountFolder,
            takes: "a path",
            example: "/run/account",
            isValid: { !$0.utf8.contains(0) },
            "the folder with a pod's token, ca.crt and namespace"
        ),
        margin, .timeout, .connectWait,
    ]

    /// A URL option for a text that has no default.
    private static func optional(_ path: any WritableKeyPath<Self, String?> & Sendable, _ option: StoreOption)
        -> URLOption<Self>
    {
        URLOption(option) { text, configuration in
            configuration[keyPath: path] = text
        } check: { (configuration) throws(LockError) in
            guard configuration[keyPath: path]?.utf8.contains(0) != true else { throw option.invalidValue }
        } written: {
            $0[keyPath: path]
        }
    }

    private static var margin: URLOption<Self> {
        let option = StoreOption(
            name: "clock-margin",
            takes: "a duration up to 1d, or off",
            example: "off",
            usual: "10s",
            meaning: "by how much the clocks of the API servers may differ or jump"
        )
        return URLOption(option) { (text, configuration) throws(LockError) in
            configuration.clockMargin = Duration(written: text)
            guard configuration.clockMargin != nil || text == "off" else { throw option.invalidValue }
        } check: { (configuration) throws(LockError) in
            guard (Duration.zero ... .seconds(86_400)).contains(configuration.clockMargin ?? .zero) else {
                throw option.invalidValue
            }
        } written: {
            $0.clockMargin == usual.clockMargin ? nil : $0.clockMargin?.writtenText ?? "off"
        }
    }

    /// The URL names neither servers nor passwords.
    package var serverNames: [ServerName] { [] }
    package var credentials: ServerCredentials? {
        get { nil }
        set {}
    }

    package var attemptTimeout: Duration { requestTimeout }
    package var publicURL: String { place + query }
    package var label: String { place + (context.map { "?context=" + PercentCoding.encode($0, also: "/:@") } ?? "") }
    private var place: String { "kubernetes:" + (namespace.map { "//" + $0 } ?? "") }

    package func validate() throws(LockError) {
        guard namespace.map({ $0.utf8.count <= 63 && isDNSLabel(ArraySlice($0.utf8)) }) ?? true else {
            throw .invalid("\(Self.forms); a namespace has at most 63 lower-case letters, digits and hyphens")
        }
        try validateOptions()
    }

    package init(url: String, fallbackPasswordVariable: String?, environment: ((String) -> String?)?) throws(LockError)
    {
        let scalars = url.withoutUnseenEnds.unicodeScalars
        let start = String(scalars.prefix { $0 != "?" })
        // Many contexts are named user@cluster. The `@` is escaped, so that it is not taken for the end of a login.
        let query = scalars.drop { $0 != "?" }.map { $0 == "@" ? "%40" : String($0) }.joined()
        let parts = try ServerURL<Self>(start + (start.lowercased() == "kubernetes:" ? "//" : "") + query)
        guard parts.user == nil, parts.password == nil, parts.path.utf8.count <= 1 else { throw .invalid(Self.forms) }
        // `kubernetes://$NAMESPACE` with an unset variable must not select other locks.
        guard !parts.servers.isEmpty || start.hasSuffix(":") else {
            throw .invalid("the namespace is empty; \(Self.forms)")
        }
        self.init(environment: environment ?? processVariable)
        namespace = parts.servers.isEmpty ? nil : String(parts.servers)
        try read(options: parts.options)
        try validate()
    }
}
