import DistributedLocks
import NetworkSupport

/// Makes a connection ready for locks.
struct Handshake: Sendable {
    let configuration: PostgresConfiguration
    let schema: PostgresSchema
    let random: RandomSource
    /// The address for messages, the same on every connection of a store.
    let client: Int64

    init(_ configuration: PostgresConfiguration, _ schema: PostgresSchema, random: RandomSource) {
        (self.configuration, self.schema, self.random) = (configuration, schema, random)
        client = Int64(random.next() >> 1)
    }

    func run(on connection: ConnectionHandle, epoch: Int) async throws(ConnectionFailure) -> Caller {
        do {
            let server = try await ServerState(on: connection, schema)
            if !server.isInstalled { try await install(on: connection) }
            try await ServerState.checkVersion(of: schema, on: connection)
            let presence = server.polls(configuration.pooler) ? nil : Int64(random.next() >> 1)
            let caller = Caller(schema, client: client, epoch: epoch, presence: presence)
            if let presence {
                // Keepalives free the connection of a machine that has vanished.
                let setup = """
                    SET idle_session_timeout = 0; SET tcp_keepalives_idle = 60; SET tcp_keepalives_interval = 10;
                    SELECT pg_advisory_lock(\(presence)); LISTEN dlock_\(client)
                    """
                try await connection.rows(.simple(setup), caller.preparation)
            }
            // From now on the server refuses what is still on its way on earlier connections.
            if epoch > 0 { try await connection.rows(caller.statement([Request(.reconnect)])) }
            return caller
        } catch {
            throw ConnectionFailure(inHandshake: error)
        }
    }

    private func install(on connection: ConnectionHandle) async throws {
        guard configuration.installation == .auto else {
            throw ConnectionFailure(.failed, "the schema \(schema.name) is not installed; \(schema.installationAdvice)")
        }
        do {
            // An older client may have installed its version meanwhile.
            try await connection.rows(schema.installation(mayUpgrade: false))
        } catch let error as PostgresError where error.code == "42501" {
            throw ConnectionFailure(.denied, "cannot install the schema: " + error.reason(schema.installationAdvice))
        }
    }
}
