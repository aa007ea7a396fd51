import DistributedLocks
import NIOCore
import NetworkSupport

/// Prepares a connection for lock requests, after its login.
///
/// The handshake checks that the server can hold locks, subscribes to the client's notifications unless it has to poll,
/// and checks the version of the schema. An older one is upgraded or refused. No lock request is sent on a connection
/// before its handshake has succeeded. A missing schema is not installed here: ``Procedure`` does that for the first
/// request that needs it.
struct Handshake: Sendable {
    /// The round trips of a first connection's handshake. The client estimates the latency from them.
    static let roundTrips = 2

    let configuration: PostgresConfiguration
    let schema: PostgresSchema
    let platform: ClientPlatform
    /// The random ID to which the server addresses messages. All connections of a store use the same.
    let client: Int64
    let restarts: RestartWatch
    private let upgrade: SchemaUpgrade

    init(_ configuration: PostgresConfiguration, on platform: ClientPlatform) throws(LockError) {
        (self.configuration, self.platform) = (configuration, platform)
        (schema, client) = (try PostgresSchema(named: configuration.schema), Int64(platform.random.next() >> 1))
        restarts = RestartWatch(configuration, on: platform)
        upgrade = SchemaUpgrade(configuration, on: platform)
    }

    /// Runs the handshake. `epoch` is the number of the store's earlier connections.
    func run(on connection: ConnectionHandle, epoch: Int) async throws(ConnectionFailure) -> Procedure {
        do {
            let server = try await ServerState(on: connection, schema, timeout: configuration.queryTimeout)
            guard server.isInstalled || configuration.installation == .auto else {
                throw ConnectionFailure(
                    .failed,
                    "the schema \(schema.name) is not installed; \(schema.installationAdvice)"
                )
            }
            if server.isSchemaTooOld { try await upgrade.run(on: server) }
            let presence = server.polls(configuration.pooler) ? nil : Int64(platform.random.next() >> 1)
            let caller = Caller(schema, client: client, epoch: epoch, presence: presence)
            let procedure = Procedure(caller, on: server, configuration, platform, restarts)
            let tables = try await listen(on: server, presence: presence) {
                server.isInstalled ? try await server.checkSchema(sendingAlso: caller.preparation) : nil
            }
            if let tables { try await procedure.finishHandshake(tables: tables) }
            return procedure
        } catch {
            throw ConnectionFailure(inHandshake: error)
        }
    }

    /// Subscribes to the client's notifications, in the same round trip as `step`.
    ///
    /// `presence` is the key of an advisory lock that the connection takes, by which the server sees that the client is
    /// alive. A connection without one polls, so only `step` runs.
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
            // The role may not use PL/pgSQL, so the plain LISTEN has to do.
            try await server.connection.rows(.simple(setup + "LISTEN dlock_\(client)"))
        }
        return value
    }

    /// The SQL that sets the session's timeouts, and takes the presence lock.
    private func sessionSetup(on server: ServerState, presence: Int64) -> String {
        // TCP keepalives let the server close the connection of a machine that has vanished.
        var setup = Statement.safePath
        setup += """
            SET idle_session_timeout = 0; SET tcp_keepalives_idle = 60; SET tcp_keepalives_interval = 10;
            SELECT pg_advisory_lock(\(presence)), set_config('dlock.client', '\(client)', true);
            """
        // The statement timeout ends a commit's wait for a missing standby, but only well after the client has given
        // up. Until then that commit blocks the client's `reconnect` request on this server, so that another host wins.
        // Behind a pooler the timeout is not set, since it could leak into the sessions of the application.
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
