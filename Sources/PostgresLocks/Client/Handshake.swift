import DistributedLocks
import NIOCore
import NetworkSupport

/// Makes a connection ready for locks.
struct Handshake: Sendable {
    /// The round trips of a first connection after its login.
    static let usualTrips = 2

    let configuration: PostgresConfiguration
    let schema: PostgresSchema
    let platform: ClientPlatform
    /// The address for messages, the same on every connection of a store.
    let client: Int64

    init(_ configuration: PostgresConfiguration, on platform: ClientPlatform) throws(LockError) {
        (self.configuration, self.platform) = (configuration, platform)
        (schema, client) = (try PostgresSchema(named: configuration.schema), Int64(platform.random.next() >> 1))
    }

    func run(on connection: ConnectionHandle, epoch: Int) async throws(ConnectionFailure) -> Procedure {
        do {
            let server = try await ServerState(on: connection, schema, timeout: configuration.queryTimeout)
            guard server.isInstalled || configuration.installation == .auto else {
                throw ConnectionFailure(
                    .failed,
                    "the schema \(schema.name) is not installed; \(schema.installationAdvice)"
                )
            }
            let presence = server.polls(configuration.pooler) ? nil : Int64(platform.random.next() >> 1)
            let caller = Caller(schema, client: client, epoch: epoch, presence: presence)
            let procedure = Procedure(caller, on: server, configuration, platform)
            let installed = try await listen(on: server, presence: presence) {
                server.isInstalled ? try await server.checkSchema(sendingAlso: caller.preparation) : nil
            }
            if let installed { try await procedure.use(installed, on: server) }
            return procedure
        } catch {
            throw ConnectionFailure(inHandshake: error)
        }
    }

    /// Listens for messages, in the same round trip as `step`. A connection without a presence polls instead.
    private func listen<Value>(on server: ServerState, presence: Int64?, during step: () async throws -> Value)
        async throws -> Value
    {
        guard let presence else { return try await step() }
        let setup = sessionSetup(on: server, presence: presence)
        // A plain LISTEN would add an entry to pg_stat_statements for each client.
        let listen = "DO $$ BEGIN EXECUTE 'LISTEN dlock_' || current_setting('dlock.client'); END $$"
        let reply = server.connection.start(.simple(setup + listen))
        let value = try await step()
        do {
            _ = try await reply.get()
        } catch let error as PostgresError where error.code == "42501" {
            // The role may not use PL/pgSQL.
            try await server.connection.rows(.simple(setup + "LISTEN dlock_\(client)"))
        }
        return value
    }

    private func sessionSetup(on server: ServerState, presence: Int64) -> String {
        // Keepalives free the connection of a machine that has vanished.
        var setup = Statement.safePath
        setup += """
            SET idle_session_timeout = 0; SET tcp_keepalives_idle = 60; SET tcp_keepalives_interval = 10;
            SELECT pg_advisory_lock(\(presence)), set_config('dlock.client', '\(client)', true);
            """
        // It ends the wait for a standby well after the client has given up. Until then that wait blocks the client's
        // `reconnect`, so that another host wins. A pooler could pass the setting to the application.
        if !server.isPooled {
            let limit = Int32(clamping: (configuration.requestTimeout * 4).milliseconds)
            setup += """
                SELECT set_config('statement_timeout', '\(limit)', false)
                 WHERE current_setting('statement_timeout')::interval NOT BETWEEN '1 ms' AND '\(limit) ms';
                """
        }
        return setup
    }
}
