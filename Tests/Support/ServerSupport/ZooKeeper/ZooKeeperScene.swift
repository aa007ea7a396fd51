import DistributedLocks
import TestSupport

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

typealias ZooKeeperScene = ServerScene<ZooKeeperUnderTest>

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

extension ZooKeeperScene {
    /// Runs the scene as long as the body runs.
    static func with(_ options: SceneOptions = SceneOptions(), _ body: (Self) async throws -> Void) async throws {
        try await ZooKeeperUnderTest.with(ServerNeeds(isOwn: options.hasOwnServer)) { target in
            var target = target
            target.recipe = options.recipe
            try await with(options, on: target, body)
        }
    }

    private static func with(
        _ options: SceneOptions,
        on target: ZooKeeperUnderTest,
        _ body: (Self) async throws -> Void
    ) async throws {
        let root = target.root
        try await target.server.inspector().create(options.hasDirectory ? target.directory(of: name) : root)
        // The cleaning up behind a cancelled request goes on in the background.
        var configuration = LockConfiguration()
        configuration.cleanupTimeout = .milliseconds(200)
        // The other client outlasts each outage that the first one is meant to outlast.
        let other = SceneOptions(session: max(options.session, SceneOptions().session), recipe: options.recipe)
        try await run(
            on: target,
            isConnected: options.isConnected,
            configuration: configuration,
            makeStore: { try makeStore(port: $0, root, options) },
            other: LockService(try makeStore(port: target.port, root, other)),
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

    /// The node that all locks of the scene are below.
    var root: String { target.root }

    /// The node that the contenders of the lock are below.
    var directory: String { target.directory(of: name) }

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
    var requests: ZooKeeperScene.Match { { $0.operation == self } }
}
