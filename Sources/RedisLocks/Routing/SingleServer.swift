import DistributedLocks
import NetworkSupport

/// The router where one server has all keys.
final class SingleServer: SlotRouter {
    private let server: RouteTarget
    private var client: RedisClient { server.client }

    init(client: RedisClient, _ restartGuard: RestartGuard?) {
        server = RouteTarget(client: client, restartGuard)
    }

    var hasBeenConnected: Bool { client.hasBeenConnected }

    func target(for slot: Int) -> RouteTarget? { server }

    func connectedTarget(for slot: Int, _ wait: ConnectionWait) async throws -> RouteTarget {
        _ = try await client.connection(wait)
        return server
    }

    func reroute(_ route: inout Route, after error: any Error, until deadline: LeaseClock.Instant) throws {
        throw error
    }

    func slotsOfAllServers(until deadline: LeaseClock.Instant) -> [Int] { [0] }

    func close() { client.close() }
}
