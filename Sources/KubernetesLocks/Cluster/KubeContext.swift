import DistributedLocks
import NetworkSupport
import SystemCLibrary

/// One context of a kubeconfig, or the same for a pod.
struct KubeContext: Sendable, CustomReflectable {
    /// `nil` in a pod.
    private(set) var name: String?
    private(set) var namespace: String?
    private(set) var cluster = JSON.null
    private(set) var user = JSON.null
    /// For programs that it starts.
    let variables: [String: String]
    /// Relative paths start here.
    private var folder = ""

    /// It has secrets.
    var customMirror: Mirror { Mirror(self, children: []) }

    init(_ configuration: KubernetesConfiguration, clock: LeaseClock) throws(LockError) {
        variables = configuration.variables
        let named = configuration.kubeconfig ?? variables["KUBECONFIG"]
        if named == nil, configuration.context == nil, let host = variables["KUBERNETES_SERVICE_HOST"] {
            try readPod(host, configuration)
        } else {
            let paths = named ?? "\(variables["HOME"] ?? SystemUser.current?.home ?? "")/.kube/config"
            try select(configuration.context, in: readKubeconfig(paths, configuration.context, clock))
        }
    }

    func resolve(_ path: String) -> String { path.isAbsolutePath ? path : folder + path }

    /// As for `kubectl`, the permissions of these files are not checked.
    func read(_ path: String, _ what: String) throws(LockError) -> [UInt8] {
        try SmallFile(resolve(path), what: what, protection: .none).read(atMost: 1 << 22)
    }

    private mutating func readPod(_ host: String, _ configuration: KubernetesConfiguration) throws(LockError) {
        folder = configuration.serviceAccountFolder + "/"
        guard access(resolve("token"), F_OK) == 0 else {
            throw .invalid("the pod has no \(resolve("token")); set automountServiceAccountToken: true, or KUBECONFIG")
        }
        let address = HostAddress(host: host, port: Int(variables["KUBERNETES_SERVICE_PORT"] ?? "443") ?? 0)
        (cluster, user) = (["server": "https://\(address)", "certificate-authority": "ca.crt"], ["tokenFile": "token"])
        guard configuration.namespace == nil else { return }
        namespace = String(decoding: try read("namespace", "the pod's namespace"), as: UTF8.self).withoutUnseenEnds
    }

    private mutating func readKubeconfig(_ paths: String, _ context: String?, _ clock: LeaseClock) throws(LockError)
        -> JSON
    {
        let files = paths.split(separator: ":").map(String.init).filter { access($0, F_OK) == 0 }
        guard let first = files.first else {
            // KUBECONFIG is often set to the contents by mistake.
            let shown = paths.contains(":") || paths.utf8.count > 200 ? "" : " \(excerpt(paths))"
            throw .invalid("the kubeconfig\(shown) does not exist; set KUBECONFIG to the path of one, or run in a pod")
        }
        let direct = files.count == 1 ? JSON(parsing: try read(first, "the kubeconfig")) : nil
        folder = first.lastIndex(of: "/").map { String(first[...$0]) } ?? "./"
        if let direct { return direct }
        let kubectl = Subprocess(
            title: "cannot read the context in \(excerpt(first)): kubectl",
            words: ["kubectl", "config", "view", "--minify", "--flatten", "-o", "json"]
                + (context.map { ["--context=\($0)"] } ?? []),
            variables: variables.merging(["KUBECONFIG": paths]) { $1 },
            advice: "it is needed to read a kubeconfig in YAML, or several. Install it, or name one file in JSON"
        )
        guard let json = JSON(parsing: try kubectl.run(on: clock)) else {
            throw .invalid("kubectl config view has printed no JSON")
        }
        return json
    }

    private mutating func select(_ wanted: String?, in file: JSON) throws(LockError) {
        func find(_ kind: String, _ name: String?) throws(LockError) -> JSON {
            if let found = file[kind + "s"].elements.first(where: { $0["name"].string == name }) { return found[kind] }
            throw .invalid(
                "the kubeconfig has no \(kind) \"\(excerpt(name ?? ""))\"; name one of 'kubectl config get-contexts' with ?context="
            )
        }
        name = wanted ?? file["current-context"].string
        let context = try find("context", name)
        (namespace, cluster) = (context["namespace"].string, try find("cluster", context["cluster"].string))
        if let name = context["user"].string { user = try find("user", name) }
        for key in ["proxy-url", "insecure-skip-tls-verify", "auth-provider", "username", "as"]
        where [cluster[key], user[key]].contains(where: { ![.null, .bool(false), ""].contains($0) }) {
            throw .invalid(
                "\(key) in the kubeconfig is not supported; use another context, or one that points to 'kubectl proxy'"
            )
        }
    }
}
