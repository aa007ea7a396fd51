import DistributedLocks
import NetworkSupport

/// The router where one server has all keys.
struct SingleServer: SlotRouter {
    let client: RedisClient

    var hasBeenConnected: Bool { client.hasBeenConnected }

    func target(for slot: Int) -> RouteTarget? { RouteTarget(client: client) }

    func connectedTarget(for slot: Int, _ wait: ConnectionWait) async throws -> RouteTarget {
        _ = try await client.connection(wait)
        return RouteTarget(client: client)
    }

    func reroute(_ route: inout Route, after error: any Error, until deadline: LeaseClock.Instant) throws {
        throw error
    }

    func slotsOfAllServers(until deadline: LeaseClock.Instant) -> [Int] { [0] }

    func close() { client.close() }
}
