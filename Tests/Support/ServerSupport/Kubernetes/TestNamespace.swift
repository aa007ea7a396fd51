import DistributedLocks
import Foundation
import TestSupport

@testable import KubernetesLocks

/// A `restricted` namespace with a service account and its Role.
struct TestNamespace: Sendable {
    let cluster: TestCluster
    let name = "t" + UUID().uuidString.prefix(8).lowercased()

    /// Has the files of a pod.
    var folder: String { cluster.folder.file(name) }
    var tokenFile: String { "\(folder)/token" }
    var leases: String { "/apis/coordination.k8s.io/v1/namespaces/\(name)/leases" }
    private var accounts: String { "/api/v1/namespaces/\(name)/serviceaccounts" }

    init(verbs: [APIRequest.Verb] = APIRequest.Verb.allCases, only lease: String? = nil) async throws {
        cluster = try await TestCluster.shared()
        let (rules, metadata) = ("/apis/rbac.authorization.k8s.io/v1/namespaces/\(name)", ["name": "app"] as JSON)
        let labels: JSON = [
            "pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/warn": "restricted",
        ]
        try await cluster.admin(.create, "/api/v1/namespaces", ["metadata": ["name": .string(name), "labels": labels]])
        let rule: JSON = [
            "apiGroups": .array(["coordination.k8s.io"]), "resources": .array(["leases"]),
            "verbs": .array(verbs.map { .string($0.rawValue) }),
            "resourceNames": lease.map { .array([.string($0)]) } ?? .null,
        ]
        try await cluster.admin(.create, rules + "/roles", ["metadata": metadata, "rules": .array([rule])])
        let subjects = JSON.array([
            ["kind": "ServiceAccount", "name": "app"], ["kind": "User", "name": "Test client"],
        ])
        try await cluster.admin(
            .create,
            rules + "/rolebindings",
            ["metadata": metadata, "roleRef": ["kind": "Role", "name": "app"], "subjects": subjects]
        )
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        try FileManager.default.copyItem(atPath: cluster.certificates.authority.certificate, toPath: folder + "/ca.crt")
        try cluster.folder.write(name, to: name + "/namespace")
        try await addAccount()
        try await with { locks, _ in
            try await waitForSuccess(of: "the Role") { try await locks.claims(on: LockName(lease ?? "a")) }
        }
    }

    private func addAccount() async throws {
        try await cluster.admin(.create, accounts, ["metadata": ["name": "app"]])
        let reply = try await cluster.admin(
            .create,
            accounts + "/app/token",
            ["spec": ["expirationSeconds": .integer(86_400)]]
        )
        try cluster.folder.write(reply["status"]["token"].string ?? "", to: name + "/token")
    }

    /// The server accepts the former token for up to 10 s more.
    func rotateToken() async throws {
        try await cluster.admin(.delete, accounts + "/app")
        try await addAccount()
    }

    /// Waits until the server refuses the credentials of a URL.
    func waitUntilDenied(at url: String) async throws {
        try await with(url) { locks, _ in
            try await retryUntil("the end of the token") {
                do {
                    _ = try await locks.claims(on: LockName("a"))
                    return false
                } catch LockError.denied {
                    return true
                }
            }
        }
    }

    func url(at server: String? = nil, user: JSON? = nil, _ options: String = "timeout=20s") throws -> String {
        "kubernetes://\(name)?\(options)&kubeconfig=\(try cluster.kubeconfig(user: user ?? ["tokenFile": .string(tokenFile)], server: server))"
    }

    /// Runs the body with a service at `url`, and a direct one.
    func with(_ url: String? = nil, _ body: (LockService, LockService) async throws -> Void) async throws {
        let services = try [url ?? self.url(), self.url()].map { LockService(try KubernetesStore(.isolated($0))) }
        try await closing(all: services) { try await body($0[0], $0[1]) }
    }

    /// The same, with the first service behind a proxy that sees plain HTTP.
    func withProxy(
        _ options: String = "timeout=20s",
        clock: LeaseClock = .continuous,
        _ body: (LockService, LockService, FaultProxy<ProxiedHTTP>) async throws -> Void
    ) async throws {
        try await FaultProxy<ProxiedHTTP>.with(cluster.gateway()) { proxy in
            let proxied = try KubernetesStore(.isolated(url(at: "http://\(proxy.address)", options)), clock: clock)
            let direct = try KubernetesStore(.isolated(url()))
            try await closing(all: [LockService(proxied), LockService(direct)]) { try await body($0[0], $0[1], proxy) }
        }
    }
}
