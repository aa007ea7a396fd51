import DistributedLocks
import NetworkSupport
import SystemCLibrary

/// The cluster, the user and the namespace to use: from a named kubeconfig, else from the pod's service account unless
/// a context is named, else from `~/.kube/config`. A pod's settings are put into the form of kubeconfig entries.
///
/// Settings that this client does not support, such as impersonation, are refused rather than ignored.
struct KubeContext: Sendable, CustomReflectable {
    /// The name of the context; `nil` in a pod.
    private(set) var name: String?
    private(set) var namespace: String?
    private(set) var cluster = JSON.null
    private(set) var user = JSON.null
    /// The environment variables for `kubectl` and credential plugins.
    let variables: [String: String]

    /// Hides the secrets in `user` from reflection, and so from logs.
    var customMirror: Mirror { Mirror(self, children: []) }

    init(_ configuration: KubernetesConfiguration, clock: LeaseClock) throws(LockError) {
        variables = configuration.variables
        let named = configuration.kubeconfig ?? variables["KUBECONFIG"]
        if named == nil, configuration.context == nil, let host = variables["KUBERNETES_SERVICE_HOST"] {
            try readPod(host, configuration)
        } else {
            let paths = named ?? "\(variables["HOME"] ?? SystemUser.current?.home ?? "")/.kube/config"
            let file = try Kubeconfig(paths: paths, context: configuration.context, variables: variables, clock: clock)
            try select(configuration.context, in: file)
        }
    }

    /// Reads a file that `what` describes in errors. Like `kubectl`, it does not check the file's permissions.
    static func read(_ path: String, _ what: String) throws(LockError) -> [UInt8] {
        try SmallFile(path, what: what, protection: .none).read(atMost: 1 << 22)
    }

    static func readText(_ path: String, _ what: String) throws(LockError) -> String {
        String(decoding: try read(path, what), as: UTF8.self).withoutUnseenEnds
    }

    private mutating func readPod(_ host: String, _ configuration: KubernetesConfiguration) throws(LockError) {
        let folder = configuration.serviceAccountFolder
        guard access("\(folder)/token", F_OK) == 0 else {
            throw .invalid("the pod has no \(folder)/token; set automountServiceAccountToken: true, or KUBECONFIG")
        }
        let address = HostAddress(host: host, port: Int(variables["KUBERNETES_SERVICE_PORT"] ?? "443") ?? 0)
        cluster = ["server": "https://\(address)", "certificate-authority": "\(folder)/ca.crt"]
        user = ["tokenFile": "\(folder)/token"]
        guard configuration.namespace == nil else { return }
        namespace = try Self.readText("\(folder)/namespace", "the pod's namespace")
    }

    private mutating func select(_ wanted: String?, in file: Kubeconfig) throws(LockError) {
        name = wanted ?? file.currentContext
        let context = try file.entry("context", named: name)
        namespace = context["namespace"].string
        cluster = try file.entry("cluster", named: context["cluster"].string)
        if let name = context["user"].string { user = try file.entry("user", named: name) }
        for key in ["insecure-skip-tls-verify", "auth-provider", "username", "as"]
        where [cluster[key], user[key]].contains(where: { ![.null, .bool(false), ""].contains($0) }) {
            throw .invalid(
                "\(key) in the kubeconfig is not supported; use another context, or one that points to 'kubectl proxy'"
            )
        }
    }
}
