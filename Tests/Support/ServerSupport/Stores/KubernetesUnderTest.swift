import DistributedLocks
import Foundation
import Logging
import NetworkSupport
import TestSupport
import Testing

@testable import KubernetesLocks

/// A namespace of the shared cluster. A server of the test's own is a further API server on the same etcd.
///
/// A proxy cannot read TLS, so clients of the shared server pass `kubectl proxy`, unless they log in or are direct.
struct KubernetesUnderTest: ServerUnderTest {
    typealias Wire = ProxiedHTTP

    /// A further API server starts faster without these.
    private static let unusedGroups = [
        "apps/v1", "autoscaling/v1", "autoscaling/v2", "batch/v1", "certificates.k8s.io/v1", "events.k8s.io/v1",
        "policy/v1", "resource.k8s.io/v1",
    ]

    let namespace: TestNamespace
    let server: TestCluster.Part
    private let needs: ServerNeeds
    private var cluster: TestCluster { namespace.cluster }
    private var isPlain: Bool { needs.mayBeShared && !needs.hasLogin && !needs.isDirect }

    static func with(_ needs: ServerNeeds, _ body: (Self) async throws -> Void) async throws {
        let namespace = try await TestNamespace()
        guard !needs.mayBeShared else {
            let cluster = namespace.cluster
            let isSecure = needs.hasLogin || needs.isDirect
            let server = isSecure ? TestCluster.Part(process: cluster.process) : try await cluster.gateway()
            return try await body(Self(namespace: namespace, server: server, needs: needs))
        }
        let target = Self(namespace: namespace, server: try TestCluster.Part(), needs: needs)
        try await withCleanup(target.kill) {
            try await target.start()
            try await body(target)
        }
    }

    private func start() async throws {
        // Its certificate may be a bad one, so it has a good one for another name.
        let good = try await TestCertificates.make(names: ["DNS:ready.test"])
        let second = "--tls-sni-cert-key=\(good.server.certificate),\(good.server.key)"
        let groups = "--runtime-config=" + Self.unusedGroups.map { "\($0)=false" }.joined(separator: ",")
        try server.process.launch(cluster.apiServer(at: port, serving: needs.tls?.certificates) + [second, groups])
        defer { withExtendedLifetime(good) {} }

        // It refuses a service account until it has read the Roles.
        let place: JSON = [
            "server": .string("https://\(server.address)"), "tls-server-name": "ready.test",
            "certificate-authority": .string(good.authority.certificate),
        ]
        let kubeconfig = try cluster.kubeconfig(cluster: place, user: ["tokenFile": .string(namespace.tokenFile)])
        try await namespace.with("kubernetes://\(namespace.name)?kubeconfig=\(kubeconfig)") { locks, _ in
            try await waitForSuccess(of: "the API server", details: { String(server.log.suffix(2_000)) }) {
                try await locks.claims(on: LockName("a"))
            }
        }
    }

    var port: Int { server.port }

    func url(for client: ClientOptions) throws -> String {
        var place: [String: JSON] = ["server": .string("\(isPlain ? "http" : "https")://\(hosts(for: client))")]
        place["certificate-authority"] = .string(client.tls?.authority ?? cluster.certificates.authority.certificate)
        place["tls-server-name"] = client.tls?.serverName.map(JSON.string)
        let kubeconfig = try cluster.kubeconfig(cluster: .object(place), user: user(for: client))
        // Scenarios would wait out the margin, although all API servers have the clock of this machine.
        let own: KeyValuePairs<String, String?> = [
            "kubeconfig": kubeconfig, "clock-margin": needs.isDirect ? nil : "0",
        ]
        var client = client
        if needs.isDirect { client.requestTimeout = client.requestTimeout ?? .seconds(20) }
        return "kubernetes://\(namespace.name)" + ClientOptions.query(own, client.timeouts)
    }

    /// An API server never insists on a certificate. So where one is needed, the client has no token.
    private func user(for client: ClientOptions) -> JSON {
        if let identity = client.tls?.identity {
            return ["client-certificate": .string(identity.certificate), "client-key": .string(identity.key)]
        }
        guard needs.tls?.clients != .must else { return [:] }
        return ["tokenFile": .string(client.passwordFile ?? namespace.tokenFile)]
    }

    func open(_ url: String, resolver: any Resolver, random: RandomSource, logger: Logger) throws -> KubernetesStore {
        let configuration = try KubernetesConfiguration.isolated(url)
        let platform = try ClientPlatform(for: configuration, .continuous, random, logger, resolver: resolver)
        return try KubernetesStore(configuration, on: platform, wallClock: .system)
    }

    func prepare(for name: String) async throws {
        try await namespace.with { locks, _ in try await locks.lock(name).expectFree() }
    }

    /// Every change is the same request, so a scenario names a kind only when that is next.
    static func requests(_ kind: RequestKind) -> @Sendable (String) -> Bool {
        switch kind {
        case .login: return { _ in true }
        case .status, .tryOfBusyLock: return { $0.hasPrefix("GET") && !$0.contains("watch=1") }
        case .acquire, .release, .handOver, .renewal, .heartbeat, .forcedRelease: return { $0.hasPrefix("PUT") }
        case .withdrawal:
            // The first write joins the queue.
            let hasQueued = Shared(false)
            return { $0.hasPrefix("PUT") && hasQueued.withLock { exchange(&$0, with: true) } }
        }
    }

    func restart(keepingData: Bool) async throws {
        try await kill()
        if !keepingData { try await cluster.admin(.delete, namespace.leases) }
        try await start()
    }

    var password: String { String(decoding: Descriptors.contents(namespace.tokenFile), as: UTF8.self) }

    func changePassword() async throws -> String {
        let former = try namespace.url(user: ["token": .string(password)])
        try await namespace.rotateToken()
        try await namespace.waitUntilDenied(at: former)
        return password
    }

    func delete(_ name: String) async throws {
        try await cluster.admin(.delete, "\(namespace.leases)/\(name)")
    }

    func remains() async throws -> [String] {
        try await cluster.admin(.list, namespace.leases)["items"].elements.flatMap { lease in
            let text = lease["metadata"]["annotations"][Annotation.key].string ?? ""
            return text.split(separator: "\n").filter { $0.hasPrefix("claim ") }.map(String.init)
        }
    }

    static func isIdle(_ store: KubernetesStore) -> Bool { !store.queue.hasWaiters && store.monitor.names.isEmpty }
}
