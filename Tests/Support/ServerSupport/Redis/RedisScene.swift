import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks

typealias RedisScene = ServerScene<RedisUnderTest>

extension RedisScene {
    /// The lease of these tests. A client that a fault has cut off waits for one lease at the most. A lease outlasts
    /// a stall of the machine for two thirds of this time.
    static var ttl: Duration { .seconds(3) }

    /// Runs a server and the scene as long as the body runs.
    ///
    /// - Parameters:
    ///   - kind: Which server.
    ///   - options: How to start it.
    ///   - requestTimeout: How long a request and an attempt to connect may take through the proxy.
    ///   - ttl: The lease of the client behind the proxy.
    ///   - isConnected: Whether the connection through the proxy is open when the body begins.
    ///   - body: Gets the scene.
    /// - Throws: What the body throws.
    static func with(
        _ kind: ServerKind = .system,
        _ options: TestRedisServer.Options = .init(),
        requestTimeout: Duration = .seconds(5),
        ttl: Duration = ttl,
        isConnected: Bool = true,
        _ body: (Self) async throws -> Void
    ) async throws {
        try await TestRedisServer.with(kind, options) { server in
            let target = RedisUnderTest(server: server)
            try await target.prepare(for: name)
            try await run(
                on: target,
                isConnected: isConnected,
                configuration: configuration(ttl),
                makeStore: { try makeStore(port: $0, timeout: requestTimeout) },
                other: makeService(try RedisStore(server.url + TestRedisServer.noPause)),
                body
            )
        }
    }

    /// A store that gives up soon.
    static func makeStore(port: Int, timeout: Duration = NetworkFault.shortTimeout) throws -> RedisStore {
        var configuration = try RedisConfiguration(url: "redis://127.0.0.1:\(port)")
        (configuration.requestTimeout, configuration.connectTimeout) = (timeout, timeout)
        configuration.connectWait = .seconds(3)
        configuration.restartGrace = nil
        return try RedisStore(configuration)
    }

    /// A service with short leases.
    static func makeService(_ store: RedisStore, ttl: Duration = ttl) -> LockService {
        LockService(store, configuration: configuration(ttl))
    }

    private static func configuration(_ ttl: Duration) -> LockConfiguration {
        var configuration = LockConfiguration()
        configuration.ttl = ttl
        return configuration
    }

    /// A fresh request for a bare store.
    static func request(_ waitLimit: WaitLimit = .unlimited) throws -> LockRequest {
        try StoreScene.request(ttl: ttl, waitLimit: waitLimit)
    }

    /// Waits until so many wait in the queue.
    func waitUntilQueued(_ count: Int) async throws {
        try await waitUntil("\(count) waiters") { try await server.waiterCount(Self.name) == count }
    }

    /// Waits until the client behind the proxy has run a script so often, since the proxy last forgot its requests.
    func waitFor(_ script: Script, times: Int = 1) async throws {
        try await waitUntil("the script \(script.name)") { proxy.commands.count { $0.runs(script) } >= times }
    }
}

extension ProxiedCommand {
    /// Whether it runs a script, by its SHA-1 or whole.
    func runs(_ script: Script) -> Bool {
        contains(script.sha1) || (name == "EVAL" && text(1) == script.source)
    }
}
