import DistributedLocks
import Logging
import NIOCore
import NetworkSupport
import Synchronization

/// Runs batches of lock requests on one connection, by calling the stored procedure `dlock.run`.
///
/// The server's lock logic is in that procedure: it takes a JSON array of requests, commits, and returns a line for
/// each. It is part of a schema that the database may not have yet. (With `install=never`, ``Handshake`` has refused
/// such a database.) While the schema is missing, each batch first checks for it again:
///
/// - If another client has installed the schema meanwhile, the batch runs.
/// - Otherwise, if the batch has an acquire or a heartbeat, this client installs the schema, and the batch runs.
/// - Any other batch is answered here, as an empty store would answer it. So reading a status never creates tables.
///
/// No batch reaches `dlock.run` before the schema's version has been checked and `finishHandshake` has succeeded.
final class Procedure: Sendable {
    /// Builds the `CALL` statement.
    let caller: Caller
    /// The connection, and what the handshake has read about its server.
    let server: ServerState
    let restarts: RestartWatch
    private let configuration: PostgresConfiguration
    private let platform: ClientPlatform
    private let mark = Mutex<Int64?>(nil)
    private let installationProgress = Mutex<LeaseClock.Instant?>(nil)

    init(
        _ caller: Caller,
        on server: ServerState,
        _ configuration: PostgresConfiguration,
        _ platform: ClientPlatform,
        _ restarts: RestartWatch
    ) {
        self.restarts = restarts
        (self.caller, self.server, self.configuration, self.platform) = (caller, server, configuration, platform)
    }

    /// The tables' mark as this connection has last seen it; `nil` while there is no schema.
    ///
    /// It is the value of `dlock.tables()`, which changes when the tables are truncated, dropped or restored. Requests
    /// send it back, so that the server can tell that it may have lost holders.
    var tables: Int64? { mark.withLock { $0 } }

    /// When this connection last began or finished an installation of the schema; `nil` if it never has. Both count as
    /// progress of the server, and so extend the deadlines of queued requests.
    var lastInstallationProgress: LeaseClock.Instant? { installationProgress.withLock { $0 } }

    /// Records the tables' mark from the answer to a heartbeat.
    func update(tables: Int64) {
        mark.withLock { $0 = tables }
    }

    /// Takes the last steps of the handshake, after which batches go straight to `dlock.run`.
    ///
    /// The schema must have been checked, and the statement of ``caller`` prepared. ``Handshake`` calls this if the
    /// schema exists at the login; otherwise the first batch that finds or installs the schema does.
    func finishHandshake(tables: Int64) async throws {
        // After this request, the server refuses batches that are still in flight on this client's earlier connections.
        if caller.isReconnect { try await server.connection.rows(caller.statement([Request(.reconnect)])) }
        update(tables: tables)
    }

    /// Runs a batch, and completes with its result: the server's mark, a line for each request, then any messages.
    ///
    /// Call it on the event loop, and only after the previous batch has completed. `completion` runs on the event loop.
    func call(_ requests: [Request], then completion: @escaping @Sendable (Result<String, any Error>) -> Void) {
        if let tables {
            let statement = caller.statement(restarts.opening(requests, tables: tables))
            return server.connection.bound.value.send(statement) { reply in
                // The result is the only column of the only row.
                completion(reply.map { $0.first?.first.flatMap { $0 } ?? "" })
            }
        }
        platform.tasks.start { [self] in
            do {
                let answers = try await ensureSchema(for: requests)
                platform.executor.onLoop {
                    if let answers { completion(.success(answers)) } else { self.call(requests, then: completion) }
                }
            } catch {
                platform.executor.onLoop { completion(.failure(error)) }
            }
        }
    }

    /// Checks whether the schema exists by now, and installs it if one of the requests needs it.
    ///
    /// - Returns: `nil` if the schema is ready, and the batch is to be sent. Otherwise the answers of an empty store.
    private func ensureSchema(for requests: [Request]) async throws -> String? {
        var server = try await readServerState()
        if !server.isInstalled {
            let answers = requests.compactMap { $0.answerWithoutSchema(at: server.time) }
            if answers.count == requests.count { return answers.joined(separator: "\n") }
            installationProgress.withLock { $0 = platform.clock.now }
            do {
                try await server.install(for: .client, within: configuration.requestTimeout * 2)
            } catch let error as PostgresError where error.code == "42501" {
                let reason = error.reason(server.schema.installationAdvice)
                throw ConnectionFailure(.denied, "cannot install the schema: \(reason)")
            }
            installationProgress.withLock { $0 = platform.clock.now }
            platform.logger.warning("installed the schema \(server.schema.name); \(server.schema.exclusionAdvice)")
            server = try await readServerState()
        }
        return try await disconnectingOnError {
            // The handshake of the next connection upgrades or refuses it.
            if server.isSchemaTooOld { throw ConnectionFailure(.passing, "an older schema has been installed") }
            try await finishHandshake(tables: server.checkSchema(sendingAlso: caller.preparation))
            return nil
        }
    }

    private func readServerState() async throws -> ServerState {
        try await disconnectingOnError {
            try await ServerState(on: server.connection, server.schema, timeout: configuration.queryTimeout)
        }
    }

    /// Runs a step that was left over from the handshake. An error ends the connection, as it would have in the
    /// handshake, so that the client reconnects, perhaps to another host.
    private func disconnectingOnError<Value>(_ step: () async throws -> Value) async throws -> Value {
        do {
            return try await step()
        } catch {
            let failure = ConnectionFailure(inHandshake: error)
            platform.executor.onLoop { self.server.connection.bound.value.end(failure) }
            // After a transient failure the batch, which has not been sent, can be retried on the next connection.
            throw failure.kind == .passing ? RequestFailure.notSent(failure.reason) : failure
        }
    }
}
