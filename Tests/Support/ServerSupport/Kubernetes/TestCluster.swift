import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport

@testable import KubernetesLocks

/// An API server and its etcd on loopback, without nodes or controllers. No program gets this machine's environment.
///
/// Timeouts, quotas, compaction and flow control are stock. `GOGC` and `GOMAXPROCS` only save CPU time.
final class TestCluster: TestServer {
    /// Another process of a cluster.
    struct Part: TestServer {
        let process: ServerProcess

        init() throws { process = try ServerProcess(hasTLS: true, disk: nil) }
        init(process: ServerProcess) { self.process = process }
    }

    private static let common = Task { try await start() }
    private static let running = Shared<TestCluster?>(nil)

    let process: ServerProcess
    let etcd: Part
    let certificates: TestCertificates
    private let adminToken = UUID().uuidString
    private let adminStore = Once<KubernetesStore>()
    private let sharedGateway = Once<Part>()

    private init(_ certificates: TestCertificates) throws {
        (process, etcd, self.certificates) = (try ServerProcess(hasTLS: false, disk: nil), try Part(), certificates)
    }

    /// The cluster of this process.
    static func shared() async throws -> TestCluster {
        for name in ["etcd", "kubectl", "kube-apiserver"] where !FileManager.default.fileExists(atPath: program(name)) {
            try skipTest("\(name) is missing; scripts/test installs it if there is micromamba")
        }
        return try await common.value
    }

    static func program(_ name: String) -> String {
        let package = ["etcd": "etcd", "kubectl": "kubernetes-client"][name] ?? "kubernetes-server"
        return "\(PackageRoot.path)/.build-tools/\(package)/bin/\(name)"
    }

    private static func start() async throws -> TestCluster {
        let cluster = try await TestCluster(.make())
        running.withLock { $0 = cluster }
        atexit { TestCluster.running.withLock { $0 }?.remove() }
        try cluster.folder.write("\(cluster.adminToken),admin,admin,system:masters\n", to: "tokens")
        try await cluster.restart()
        return cluster
    }

    func remove() {
        for process in [process, etcd.process] { process.end(.now) }
        let keys = URL(fileURLWithPath: certificates.server.key).deletingLastPathComponent().path
        for path in [folder.path, etcd.folder.path, keys] { try? FileManager.default.removeItem(atPath: path) }
    }

    /// Starts the servers that do not run.
    func restart() async throws {
        let client = "http://\(etcd.address)"
        let peer = "http://127.0.0.1:\(etcd.tlsPort ?? 0)"
        try etcd.process.launch([
            "env", "-i", "GOGC=400", "GOMAXPROCS=1", Self.program("etcd"), "--data-dir=\(etcd.process.dataFolder)",
            "--listen-client-urls=\(client)",
            "--advertise-client-urls=\(client)", "--listen-peer-urls=\(peer)", "--initial-advertise-peer-urls=\(peer)",
            "--initial-cluster=default=\(peer)",
        ])
        try process.launch(apiServer(at: port))
        // The last of the rules that it makes when it starts.
        let path =
            "/apis/rbac.authorization.k8s.io/v1/namespaces/kube-public/rolebindings/system:controller:bootstrap-signer"
        try await waitForSuccess(of: "the API server", details: { String(log.suffix(2_000)) }) {
            try await admin(.get, path)
        }
    }

    /// The words that start an API server of this cluster, by default with the cluster's certificates.
    func apiServer(at port: Int, serving own: TestCertificates? = nil) -> [String] {
        let tls = own ?? certificates
        return [
            "env", "-i", "GOGC=400", "GOMAXPROCS=1", Self.program("kube-apiserver"),
            "--etcd-servers=http://\(etcd.address)",
            "--secure-port=\(port)",
            "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
            // The default reconciler refuses a loopback address.
            "--endpoint-reconciler-type=none",
            "--tls-cert-file=\(tls.server.certificate)", "--tls-private-key-file=\(tls.server.key)",
            "--client-ca-file=\(tls.authority.certificate)", "--token-auth-file=\(folder.file("tokens"))",
            "--service-account-issuer=https://\(address)",
            "--service-account-key-file=\(certificates.server.certificate)",
            "--service-account-signing-key-file=\(certificates.server.key)", "--service-cluster-ip-range=192.0.2.0/24",
            // As in real clusters; the default allows everything.
            "--authorization-mode=RBAC",
        ]
    }

    /// The API server in plain HTTP, with the administrator's rights.
    func gateway() async throws -> Part {
        try await sharedGateway.value { [self] in
            let gateway = try Part()
            Leftovers.end(atExit: [gateway])
            try gateway.process.launch(kubectl("proxy", "--port=\(gateway.port)"))
            try await waitUntil("kubectl proxy") { gateway.log.contains("Starting to serve") }
            return gateway
        }
    }

    /// Writes a kubeconfig, by default the administrator's, and returns its path.
    func kubeconfig(user: JSON? = nil, server: String? = nil) throws -> String {
        let cluster: JSON = [
            "server": .string(server ?? "https://\(address)"), "tls-server-name": "localhost",
            "certificate-authority": .string(certificates.authority.certificate),
        ]
        return try kubeconfig(cluster: cluster, user: user)
    }

    func kubeconfig(cluster: JSON, user: JSON?) throws -> String {
        let file: JSON = [
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": .array([["name": "c", "cluster": cluster]]),
            "users": .array([["name": "u", "user": user ?? ["token": .string(adminToken)]]]),
            "contexts": .array([["name": "test", "context": ["cluster": "c", "user": "u"]]]),
        ]
        let name = UUID().uuidString
        try folder.write(file.text, to: name)
        return folder.file(name)
    }

    @discardableResult
    func admin(_ verb: APIRequest.Verb, _ path: String, _ body: JSON? = nil) async throws -> JSON {
        let store = try await adminStore.value { [self] in
            try KubernetesStore(.isolated("kubernetes:?timeout=20s&kubeconfig=\(kubeconfig())"), logger: .quiet)
        }
        return try await store.api.send(APIRequest(verb: verb, path: path, body: body)).body ?? .null
    }

    func kubectl(_ words: String...) throws -> [String] {
        ["/usr/bin/env", "-i", "HOME=\(folder.path)", Self.program("kubectl"), "--kubeconfig=\(try kubeconfig())"]
            + words
    }
}

extension KubernetesConfiguration {
    /// Without the variables of this process.
    static func isolated(_ url: String, _ variables: [String: String] = [:]) throws -> Self {
        try Self(url: url, fallbackPasswordVariable: nil) { variables[$0] }
    }
}
