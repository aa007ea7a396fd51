import DistributedLocks
import NetworkSupport

/// Knows which server has the keys of a hash slot. Outside of a cluster all keys count as slot 0, on one server.
protocol SlotRouter: AnyObject, Sendable {
    /// Whether there has ever been a connection to a server with keys.
    var hasBeenConnected: Bool { get }

    /// The server of a slot; `nil` if it is not known at this moment. The caller may hold a lock.
    func target(for slot: Int) -> RouteTarget?

    /// The server of a slot, as soon as there is a connection to it.
    ///
    /// - Throws: As ``RedisClient/connection(_:)``; ``RESPError`` if no server has the slot.
    func connectedTarget(for slot: Int, _ wait: ConnectionWait) async throws -> RouteTarget

    /// Prepares a request for another attempt, if its error says that it belongs elsewhere or has to come later.
    ///
    /// - Throws: The error, if it is another one or the deadline is too near; `CancellationError`.
    func reroute(_ route: inout Route, after error: any Error, until deadline: LeaseClock.Instant) async throws

    /// One slot of each server with keys.
    func slotsOfAllServers(until deadline: LeaseClock.Instant) async throws -> [Int]

    /// Ends all connections.
    func close()
}

/// The server that a request goes to.
final class RouteTarget: Sendable {
    let client: RedisClient
    /// `nil` without a restart grace, and for a client that only assists another one.
    let restartGuard: RestartGuard?
    /// The address, if the server is one of several.
    let node: HostAddress?
    /// Mixed into the nonces of the waiters that are sent there. A cluster copies each message to all nodes, some
    /// copies late; a copy from another node then does not have the right nonce.
    let salt: UInt64

    init(client: RedisClient, _ restartGuard: RestartGuard?, node: HostAddress? = nil, salt: UInt64 = 0) {
        self.restartGuard = restartGuard
        self.client = client
        self.node = node
        self.salt = salt
    }
}

/// The way of one request to its server.
struct Route: Sendable {
    let slot: Int
    /// The server of the last attempt.
    var last: RouteTarget?
    /// The node that is taking the slot over, for the next attempt only.
    var detour: RouteTarget?
    /// How many attempts have failed.
    var failures = 0
    /// Whether one of them has stopped halfway.
    var wasInterrupted = false
    /// Whether the server is believed to know the script.
    var isKnown = true
    /// Whether a server has refused it in a batch.
    var isAlone = false

    var mayBatch: Bool { !isAlone && detour == nil }

    /// The commands that go before a request. `isWatching` has the server report the next change of the keys that the
    /// request reads. `ASKING` and `CLIENT CACHING` each count only for the next command, so a detour watches no keys.
    func preface(isWatching: Bool) -> [RedisCommand] { detour != nil ? [Self.asking] : isWatching ? [Self.watch] : [] }

    private static let asking = RedisCommand("ASKING")
    private static let watch = RedisCommand("CLIENT", "CACHING", "YES")
}
