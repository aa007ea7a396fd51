import DistributedLocks
import TestSupport

/// The ``Scene`` of one kind of server.
struct ServerScene<Target: ServerUnderTest>: Scene {
    let target: Target
    let proxy: FaultProxy<Target.Wire>
    let store: Target.Store
    let service: LockService
    let other: LockService

    /// Runs the proxy and the clients as long as the body runs. The other client has the default lease at least.
    ///
    /// Unless the client names a lease, both have `longLease`, so that no expiry hides a leaked claim. A ZooKeeper
    /// session keeps its default timeout: its nodes do not expire while the client lives.
    static func run(on target: Target, client: ClientOptions, isConnected: Bool, _ body: (Self) async throws -> Void)
        async throws
    {
        try await target.prepare(for: name)
        var direct = client
        direct.lease = client.lease.map { max($0, LockConfiguration().ttl) }
        direct.requestTimeout = .seconds(20)
        var directConfiguration = direct.configuration
        directConfiguration.ttl = direct.lease ?? longLease
        // The cleanup behind a cancelled request goes on in the background.
        var configuration = client.configuration
        configuration.cleanupTimeout = .milliseconds(200)
        configuration.ttl = client.lease ?? longLease
        try await run(
            on: target,
            isConnected: isConnected,
            configuration: configuration,
            makeStore: { port in
                var proxied = client
                proxied.requestTimeout = client.requestTimeout ?? .seconds(20)
                proxied.hosts = "127.0.0.1:\(port)"
                return try target.open(proxied)
            },
            other: LockService(try target.open(direct), configuration: directConfiguration),
            body
        )
    }

    /// The same with the clients that the caller makes.
    ///
    /// - Parameters:
    ///   - target: The server.
    ///   - isConnected: Whether the connection through the proxy is open when the body begins.
    ///   - configuration: That of ``service``.
    ///   - makeStore: Makes ``store`` for the port of the proxy.
    ///   - other: See ``other``.
    ///   - body: Gets the scene.
    /// - Throws: What the body throws.
    static func run(
        on target: Target,
        isConnected: Bool,
        configuration: LockConfiguration,
        makeStore: (Int) throws -> Target.Store,
        other: LockService,
        _ body: (Self) async throws -> Void
    ) async throws {
        try await FaultProxy<Target.Wire>.with(ports: [target.port]) { proxy in
            let store = try makeStore(proxy.port)
            // A ZooKeeper client leaves a silent server only after seconds. The usual limit leaves little time after
            // that.
            var configuration = configuration
            configuration.releaseTimeout = .seconds(30)
            let service = LockService(store, configuration: configuration)
            try await closing(all: [service, other]) { _ in
                defer { proxy.flow() }
                if isConnected { try await service.waitForConnection() }
                proxy.forget()
                try await body(Self(target: target, proxy: proxy, store: store, service: service, other: other))
            }
        }
    }
}
