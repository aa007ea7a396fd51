import DistributedLocks
import LinuxTestSupport
import TestSupport

@testable import ZooKeeperLocks
@testable import ZooKeeperTestSupport

typealias FaultScene = ServerScene<TestZooKeeperServer>

extension TestZooKeeperServer: FaultServer {
    typealias Wire = ProxiedZooKeeper

    static var recoveryLimits: (handOver: Duration, cleanup: Duration) { (.seconds(20), .seconds(20)) }

    func remainsOfLocks(below root: String) async throws -> [String] {
        var remains: [String] = []
        for lock in try await inspector().children(root) {
            remains += try await inspector().children(lock.path).map(\.path)
        }
        return remains
    }

    static func isIdle(_ store: ZooKeeperStore) async throws -> Bool {
        try await store.client.watchCount() == 0 && store.claimCount == 0
    }
}

/// How a scene is made.
struct SceneOptions: Sendable {
    /// How long the locks of the client behind the proxy outlive it.
    var session = Duration.seconds(10)
    /// How long a request may take through the proxy.
    var requestTimeout = Duration.seconds(5)
    var recipe = ZooKeeperRecipe.curator
    /// Whether there is a session through the proxy when the body begins.
    var isConnected = true
    /// Whether the node of the lock exists when the body begins.
    var hasDirectory = true
    /// Who the client behind the proxy says that it is.
    var credentials: ZooKeeperCredentials?
    /// Whether the scene has a server that it may disturb, instead of the server of all tests.
    var hasOwnServer = false
}

extension FaultScene {
    /// Runs the scene as long as the body runs.
    static func with(_ options: SceneOptions = SceneOptions(), _ body: (Self) async throws -> Void) async throws {
        guard options.hasOwnServer else { return try await with(options, on: SharedZooKeeper.server(), body) }
        try await TestZooKeeperServer.with(.init(maxSessionTimeout: 120_000)) { try await with(options, on: $0, body) }
    }

    private static func with(
        _ options: SceneOptions,
        on server: TestZooKeeperServer,
        _ body: (Self) async throws -> Void
    ) async throws {
        let root = SharedZooKeeper.freshPath()
        try await server.inspector().create(options.hasDirectory ? directory(below: root) : root)
        // The cleaning up behind a cancelled request goes on in the background.
        var configuration = LockConfiguration()
        configuration.cleanupTimeout = .milliseconds(200)
        // The other client outlasts each outage that the first one is meant to outlast.
        let other = SceneOptions(session: max(options.session, SceneOptions().session), recipe: options.recipe)
        try await run(
            on: server,
            root: root,
            isConnected: options.isConnected,
            configuration: configuration,
            makeStore: { try makeStore(port: $0, root, options) },
            other: LockService(try makeStore(port: server.port, root, other)),
            body
        )
    }

    /// A store with the locks below a node.
    static func makeStore(port: Int, _ root: String, _ options: SceneOptions = SceneOptions()) throws -> ZooKeeperStore
    {
        var configuration = ZooKeeperConfiguration(addresses: [ZooKeeperAddress(host: "127.0.0.1", port: port)])
        configuration.chroot = root
        configuration.sessionTimeout = options.session
        configuration.requestTimeout = options.requestTimeout
        configuration.recipe = options.recipe
        configuration.credentials = options.credentials
        return try ZooKeeperStore(configuration)
    }

    /// The node that the contenders of the lock are below.
    var directory: String { Self.directory(below: root) }

    private static func directory(below root: String) -> String { "\(root)/orders%2F42" }

    /// The nodes of the lock, in the order in which they were made.
    func contenders() async throws -> [ZooKeeperNode] {
        try await server.inspector().children(directory).sorted { ($0.czxid, $0.name) < ($1.czxid, $1.name) }
    }

    /// The sessions that the client behind the proxy has had; not the answers that one has expired.
    var sessions: Set<Int64> { Set(proxy.sessions.map(\.number)).subtracting([0]) }

    /// Ends the present session of the client behind the proxy, as if it had expired.
    func endSession() async throws {
        try await proxy.endSession(by: server.inspector())
    }

    /// Waits until the client behind the proxy watches no node.
    func waitUntilNothingIsWatched() async throws {
        try await waitUntil("the end of all watches") { try await store.client.watchCount() == 0 }
    }

    /// Waits until so many sessions watch a node.
    func waitUntilWatched(_ node: ZooKeeperNode, by count: Int = 1) async throws {
        try await waitUntil("a watch") { try await server.watchers(of: node.path).count == count }
    }
}

extension NetworkFault {
    /// How the clients of a scene with this fault are made.
    func options(_ recipe: ZooKeeperRecipe = .curator, session: Duration = .seconds(10)) -> SceneOptions {
        SceneOptions(session: session, requestTimeout: requestTimeout, recipe: recipe)
    }
}

extension ZooKeeperOperation {
    /// Picks the requests with this operation.
    var requests: FaultScene.Match { { $0.operation == self } }
}
