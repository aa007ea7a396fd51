import DistributedLocks
import Logging
import NetworkSupport
import TestSupport

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// A node of a server.
struct ZooKeeperUnderTest: ServerUnderTest {
    typealias Wire = ProxiedZooKeeper

    let server: TestZooKeeperServer
    /// The node that all locks are below.
    var root = SharedZooKeeper.freshPath()
    var recipe = ZooKeeperRecipe.curator

    static func with(_ needs: ServerNeeds, _ body: (Self) async throws -> Void) async throws {
        guard !needs.mayBeShared else { return try await body(Self(server: SharedZooKeeper.server())) }
        try await TestZooKeeperServer.with(.init(tls: needs.tls)) { server in
            if needs.tls != nil { _ = try await server.securePort() }
            try await body(Self(server: server))
        }
    }

    var port: Int { server.tlsPort ?? server.port }

    func url(for client: ClientOptions) -> String {
        let scheme = client.tls == nil ? "zookeeper" : "zookeepers"
        let user = client.passwordFile == nil ? "" : "alice@"
        let own: KeyValuePairs = [
            "session-timeout": client.lease?.writtenText, "recipe": recipe == .curator ? nil : recipe.rawValue,
        ]
        let query = ClientOptions.query(client.timeouts, client.credentials, own)
        return "\(scheme)://\(user)\(hosts(for: client))\(root)\(query)"
    }

    func open(_ url: String, resolver: any Resolver, random: RandomSource, logger: Logger) throws -> ZooKeeperStore {
        let configuration = try ZooKeeperConfiguration(url: url)
        let platform = try ClientPlatform(for: configuration, .continuous, random, logger, resolver: resolver)
        return ZooKeeperStore(configuration, on: platform)
    }

    /// The node that the contenders of a lock are below.
    func directory(of name: String) -> String { "\(root)/\(name.replacing("/", with: "%2F"))" }

    func prepare(for name: String) async throws {
        guard try await server.inspector().node(directory(of: name)) == nil else { return }
        try await server.inspector().create(directory(of: name))
    }

    static func requests(_ kind: RequestKind) -> @Sendable (ProxiedRequest) -> Bool {
        switch kind {
        case .login: ZooKeeperOperation.handshake.requests
        case .acquire, .tryOfBusyLock: ZooKeeperOperation.create2.requests
        case .release, .handOver, .withdrawal: ZooKeeperOperation.delete.requests
        // The proof that the session lives.
        case .renewal, .heartbeat: ZooKeeperOperation.multi.requests
        case .status: ZooKeeperOperation.getChildren.requests
        case .forcedRelease: ZooKeeperOperation.setData.requests
        }
    }

    func restart(keepingData: Bool) async throws {
        try server.writeKeyStore()
        try await server.restart(keepingData: keepingData)
    }

    var password: String { "first" }

    /// The server accepts any password; each one makes another identity.
    func changePassword() -> String { "second" }

    func delete(_ name: String) async throws {
        try await server.inspector().delete(directory(of: name))
    }

    func remains() async throws -> [String] {
        var remains: [String] = []
        for lock in try await server.inspector().children(root) {
            remains += try await server.inspector().children(lock.path).map(\.path)
        }
        return remains
    }

    var remainsPerHolder: Int { recipe == .both ? 2 : 1 }

    static func isIdle(_ store: ZooKeeperStore) async throws -> Bool {
        try await store.client.watchCount() == 0 && store.claimCount == 0
    }
}
