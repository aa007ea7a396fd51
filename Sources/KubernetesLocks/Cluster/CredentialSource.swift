import DistributedLocks
import NetworkSupport

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// What authenticates the client and the server at one moment.
struct Credentials: Equatable, Sendable, CustomReflectable {
    var token: String?
    var tls: ServerTLS?
    var expiry: UnixTime?

    /// Hides the secrets from reflection, and so from logs.
    var customMirror: Mirror { Mirror(self, children: []) }
}

/// Reads the credentials of a kubeconfig context from its fields, its files and its exec plugin, with the precedence
/// that client-go gives them.
///
/// Each load reads the files again; ``CredentialCache`` decides when. No error quotes a token or a key.
struct CredentialSource: Sendable {
    private let context: KubeContext

    /// Whether the exec plugin is used. As in client-go, a token or a client certificate takes its place.
    var hasPlugin: Bool {
        let others = ["token", "tokenFile", "client-certificate", "client-certificate-data"]
        return context.user["exec"] != .null && others.allSatisfy { context.user[$0].string == nil }
    }

    /// Reads the files once, so that a mistake is found when the store is opened.
    init(_ context: KubeContext) throws(LockError) {
        self.context = context
        _ = try stored()
    }

    /// Reads the current credentials. Blocks while a plugin runs.
    func load(on clock: LeaseClock) throws(LockError) -> Credentials {
        var credentials = try stored()
        if hasPlugin { try runPlugin(context.user["exec"], &credentials, clock) }
        credentials.token = credentials.token?.withoutUnseenEnds
        guard credentials.token?.utf8.allSatisfy({ (0x20...0x7E).contains($0) }) ?? true else {
            throw .invalid("the token for Kubernetes must be one line of ASCII")
        }
        return credentials
    }

    /// The credentials in the kubeconfig and in the files that it names.
    private func stored() throws(LockError) -> Credentials {
        var tls = ServerTLS()
        func add(_ key: String, of owner: JSON) throws(LockError) -> String? {
            if let text = owner[key + "-data"].string {
                guard let data = Data(base64Encoded: text, options: .ignoreUnknownCharacters) else {
                    throw .invalid("\(key)-data in the kubeconfig is not Base64")
                }
                tls.contents[key] = Array(data)
            } else if let path = owner[key].string {
                tls.contents[key] = try KubeContext.read(path, "the \(key)")
            }
            return tls.contents[key] == nil ? nil : key
        }
        tls.trustRoots = try add("certificate-authority", of: context.cluster)
        tls.certificateChain = try add("client-certificate", of: context.user)
        tls.privateKey = try add("client-key", of: context.user)
        tls.serverName = context.cluster["tls-server-name"].string
        guard tls.serverName.map(HostName.isValid) ?? true else {
            throw .invalid("tls-server-name in the kubeconfig must be a host name or an IP address, without a port")
        }
        return Credentials(token: try storedToken(), tls: tls)
    }

    /// As in client-go, `token` is the fallback for a `tokenFile` that is unreadable or empty.
    private func storedToken() throws(LockError) -> String? {
        let fallback = context.user["token"].string
        guard let path = context.user["tokenFile"].string else { return fallback }
        guard let fallback else { return try KubeContext.readText(path, "the token") }
        guard let token = try? KubeContext.readText(path, "the token"), !token.isEmpty else { return fallback }
        return token
    }

    /// Runs the exec plugin, and adds the token or the client certificate that it prints. The protocol is described at
    /// https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins
    private func runPlugin(_ exec: JSON, _ credentials: inout Credentials, _ clock: LeaseClock) throws(LockError) {
        guard let command = exec["command"].string, exec["interactiveMode"] != "Always" else {
            throw .invalid("exec in the kubeconfig needs a command that works without standard input")
        }
        var info: JSON = [
            "apiVersion": exec["apiVersion"], "kind": "ExecCredential", "spec": ["interactive": .bool(false)],
        ]
        if exec["provideClusterInfo"] == .bool(true) {
            let roots = Data(credentials.tls?.contents["certificate-authority"] ?? []).base64EncodedString()
            let own = context.cluster["extensions"].elements.first { $0["name"] == "client.authentication.k8s.io/exec" }
            info["spec"]["cluster"] = [
                "server": context.cluster["server"], "tls-server-name": context.cluster["tls-server-name"],
                "certificate-authority-data": .string(roots), "config": own?["extension"] ?? .null,
                "proxy-url": context.cluster["proxy-url"],
            ]
        }
        var plugin = Subprocess(
            title: "the credential plugin \(excerpt(command))",
            words: [command] + exec["args"].elements.map { $0.string ?? "" },
            variables: context.variables,
            advice: exec["installHint"].string.map(excerpt) ?? "install it"
        )
        for pair in exec["env"].elements { plugin.variables[pair["name"].string ?? ""] = pair["value"].string ?? "" }
        plugin.variables["KUBERNETES_EXEC_INFO"] = try? info.text
        let status = JSON(parsing: try plugin.run(on: clock))?["status"] ?? .null
        credentials.token = status["token"].string
        credentials.expiry = UnixTime(status["expirationTimestamp"])
        if let certificate = status["clientCertificateData"].string, let key = status["clientKeyData"].string {
            credentials.tls?.contents.merge([
                "clientCertificateData": Array(certificate.utf8), "clientKeyData": Array(key.utf8),
            ]) { $1 }
            credentials.tls?.certificateChain = "clientCertificateData"
            credentials.tls?.privateKey = "clientKeyData"
        } else if credentials.token == nil {
            throw .invalid("the credential plugin \(excerpt(command)) has printed neither a token nor a certificate")
        }
    }
}
