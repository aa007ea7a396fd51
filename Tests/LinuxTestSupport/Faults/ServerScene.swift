package import DistributedLocks
import TestSupport
package import Testing

/// What a ``ServerScene`` has to know of a kind of server.
package protocol FaultServer: TestServer {
    associatedtype Wire: ProxiedProtocol
    associatedtype Store: LockStore

    /// How long it may take after a fault until another client has the lock, and until the server has nothing left.
    static var recoveryLimits: (handOver: Duration, cleanup: Duration) { get }

    /// What the server has of holders and waiters below a root: one text for each key, field or node.
    func remainsOfLocks(below root: String) async throws -> [String]

    /// Whether a store has forgotten all its claims and watches.
    static func isIdle(_ store: Store) async throws -> Bool
}

/// A server, a client that reaches it through a network that can be broken, and another one that reaches it directly.
package struct ServerScene<Server: FaultServer>: Sendable {
    /// Picks the request that a fault strikes.
    package typealias Match = @Sendable (Server.Wire.Request) -> Bool

    package let server: Server
    package let proxy: FaultProxy<Server.Wire>
    /// What all locks of the scene are below; empty if the scene has the whole server.
    package let root: String
    /// Through the proxy.
    package let store: Server.Store
    /// On ``store``, as users have it.
    package let service: LockService
    /// A direct connection, another client.
    package let other: LockService

    /// The lock of most tests.
    package static var name: String { "orders/42" }

    package var lock: DistributedLock { get throws { try service.lock(Self.name) } }
    package var otherLock: DistributedLock { get throws { try other.lock(Self.name) } }

    /// Runs the proxy and the clients as long as the body runs.
    ///
    /// - Parameters:
    ///   - server: The server.
    ///   - root: See ``root``.
    ///   - isConnected: Whether the connection through the proxy is open when the body begins.
    ///   - configuration: That of ``service``.
    ///   - makeStore: Makes ``store`` for the port of the proxy.
    ///   - other: See ``other``.
    ///   - body: Gets the scene.
    /// - Throws: What the body throws.
    package static func run(
        on server: Server,
        root: String = "",
        isConnected: Bool,
        configuration: LockConfiguration,
        makeStore: (Int) throws -> Server.Store,
        other: LockService,
        _ body: (Self) async throws -> Void
    ) async throws {
        try await FaultProxy<Server.Wire>.with(server) { proxy in
            let store = try makeStore(proxy.port)
            // A ZooKeeper client leaves a silent server only after seconds. The usual limit leaves little time after
            // that.
            var configuration = configuration
            configuration.releaseTimeout = Server.recoveryLimits.cleanup
            let service = LockService(store, configuration: configuration)
            try await closing(all: [service, other]) { _ in
                defer { proxy.flow() }
                if isConnected { try await service.waitForConnection() }
                proxy.forget()
                try await body(
                    Self(server: server, proxy: proxy, root: root, store: store, service: service, other: other)
                )
            }
        }
    }

    /// What the server has of the holders and waiters of the scene.
    package func remains() async throws -> [String] { try await server.remainsOfLocks(below: root) }

    /// Waits until the server has so many keys, fields or nodes of holders and waiters.
    package func waitUntilRemaining(_ count: Int) async throws {
        var found: [String] = []
        try await waitUntil("\(count) remains", within: Server.recoveryLimits.cleanup, details: { "\(found)" }) {
            found = try await remains()
            return found.count == count
        }
    }

    /// What must hold after every fault: another client gets the lock in time, with a token that is larger than the
    /// last one, nothing is left in the server, and the store goes on as if nothing had happened.
    package func expectHealthy(after last: FencingToken? = nil, sourceLocation: SourceLocation = #_sourceLocation)
        async throws
    {
        let lease = try await otherLock.acquire(timeout: Server.recoveryLimits.handOver)
        #expect(await lease.release() == .released, sourceLocation: sourceLocation)
        try await waitUntilRemaining(0)
        let tokens = [last, lease.fencingToken, try await lock.waitForTurn()].compactMap(\.self)
        #expect(zip(tokens, tokens.dropFirst()).allSatisfy { $0 < $1 }, "\(tokens)", sourceLocation: sourceLocation)
        try await waitUntilRemaining(0)
        try await waitUntil("the end of all claims and watches") { try await Server.isIdle(store) }
    }

    /// Releases the last lease of a test, which has to be held still, and expects a healthy scene.
    package func finish(_ lease: Lease, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        #expect(await lease.release() == .released, sourceLocation: sourceLocation)
        try await expectHealthy(after: lease.fencingToken, sourceLocation: sourceLocation)
    }
}
