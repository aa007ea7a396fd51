import TestSupport

/// The stores that processes share. A new one gets a case here and a ``ServerUnderTest``, and so every shared test.
enum TestedStore: String, CaseIterable, Sendable {
    case folder, redis, zookeeper, postgres, kubernetes

    static let servers = allCases.filter { $0.serverType != nil }
    /// For a feature that only uses what the conformance suite checks on each store. A soak has all stores.
    static let representative = sized([folder, redis], soak: allCases)
    /// Those whose leases outlive a process, and whose holders learn of waiters.
    static let withDetachedLeases = [redis, postgres, kubernetes]

    private var serverType: (any ServerUnderTest.Type)? {
        switch self {
        case .folder: nil
        case .redis: RedisUnderTest.self
        case .zookeeper: ZooKeeperUnderTest.self
        case .postgres: PostgresUnderTest.self
        case .kubernetes: KubernetesUnderTest.self
        }
    }

    /// Gives the body the URL of an empty store.
    func withURL(_ client: ClientOptions = ClientOptions(), _ body: (String) async throws -> Void) async throws {
        guard self == .folder else { return try await withServer(.direct) { try await body($0.url(for: client)) } }
        let folder = TemporaryFolder()
        try await body(folder.file("store"))
        withExtendedLifetime(folder) {}
    }

    /// Runs a server as long as the body runs.
    func withServer(_ needs: ServerNeeds = ServerNeeds(), _ body: (any ServerUnderTest) async throws -> Void)
        async throws
    {
        // Swift 6.2 would make a local function `@concurrent`.
        nonisolated(nonsending) func run<Target: ServerUnderTest>(_: Target.Type) async throws {
            try await Target.with(needs) { try await body($0) }
        }
        guard let serverType else { throw TestFailure("\(self) has no server") }
        try await run(serverType)
    }

    /// Runs a server, a proxy and two clients as long as the body runs.
    ///
    /// - Parameters:
    ///   - needs: Which server.
    ///   - client: The settings of the client behind the proxy.
    ///   - isConnected: Whether that client is connected when the body begins.
    ///   - body: Gets the scene.
    /// - Throws: What the body throws.
    func withScene(
        _ needs: ServerNeeds = ServerNeeds(),
        client: ClientOptions = ClientOptions(),
        isConnected: Bool = true,
        _ body: (any Scene) async throws -> Void
    ) async throws {
        nonisolated(nonsending) func run<Target: ServerUnderTest>(on target: Target) async throws {
            try await ServerScene.run(on: target, client: client, isConnected: isConnected) { try await body($0) }
        }
        try await withServer(needs) { try await run(on: $0) }
    }
}
