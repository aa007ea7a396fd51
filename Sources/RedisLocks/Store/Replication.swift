import DistributedLocks

/// Makes sure that grants and renewals have reached enough replicas, if the configuration requires replicas.
///
/// It has a connection of its own to each server: `WAIT` holds up all later commands on its connection. A confirmed
/// write confirms all writes before it, also those of other connections.
struct Replication: Sendable {
    let calls: ScriptCalls
    private let required: Int
    private let timeout: Duration

    /// Makes an instance if the configuration requires replicas.
    init?(_ configuration: RedisConfiguration, _ routers: RouterFactory, assisting main: ScriptCalls) {
        guard configuration.requiredReplicas > 0 else { return nil }
        calls = routers.calls(assisting: main)
        required = configuration.requiredReplicas
        timeout = configuration.replicaTimeout
    }

    /// Waits until enough replicas have the writes of a connection.
    ///
    /// - Throws: ``UnconfirmedWrite`` if too few replicas have confirmed them in time.
    func confirm(on connection: RedisConnection) async throws {
        let confirmed = try await calls.wait(for: required, timeout: timeout, on: connection)
        guard confirmed < required else { return }
        throw UnconfirmedWrite("\(confirmed) of \(required) required replicas confirmed within \(timeout.shortText)")
    }
}
