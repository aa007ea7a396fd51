import DistributedLocks
import TestSupport

@testable import ZooKeeperLocks

/// Clients of this library, each with a session of its own, as other processes would have them.
enum OwnClients {
    /// Makes clients that are connected.
    ///
    /// - Parameters:
    ///   - count: How many.
    ///   - addresses: The servers, or a ``ZooKeeperProxy``: what comes after `zookeeper://`.
    ///   - path: The node that their locks are below.
    ///   - recipe: How their nodes are called.
    ///   - session: The session timeout.
    ///   - requestTimeout: See ``ZooKeeperConfiguration/requestTimeout``.
    /// - Returns: The clients, which are to be closed.
    /// - Throws: If they cannot connect.
    static func connect(
        _ count: Int,
        at addresses: String,
        path: String,
        recipe: ZooKeeperRecipe = .curator,
        session: Duration = .seconds(10),
        requestTimeout: Duration = .seconds(5)
    ) async throws -> [LockService] {
        let services = try (0..<count).map { _ in
            var configuration = try ZooKeeperConfiguration(url: "zookeeper://\(addresses)\(path)")
            configuration.recipe = recipe
            configuration.sessionTimeout = session
            configuration.requestTimeout = requestTimeout
            return LockService(try ZooKeeperStore(configuration))
        }
        for service in services { try await service.waitForConnection() }
        return services
    }
}
