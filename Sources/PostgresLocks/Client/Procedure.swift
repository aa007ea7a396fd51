import DistributedLocks
import NIOCore
import NetworkSupport
import Synchronization

/// Calls `dlock.run` on one connection. Only a claim installs a missing schema; other requests find an empty store.
final class Procedure: Sendable {
    struct Installed {
        /// At least this one.
        let version: Int
        /// The mark of `dlock.tables()`, which changes when the tables are replaced.
        let tables: Int64
    }

    let caller: Caller
    let server: ServerState
    private let configuration: PostgresConfiguration
    private let platform: ClientPlatform
    private let state = Mutex<Installed?>(nil)
    private let installationStep = Mutex<LeaseClock.Instant?>(nil)

    init(_ caller: Caller, on server: ServerState, _ configuration: PostgresConfiguration, _ platform: ClientPlatform) {
        (self.caller, self.server, self.configuration, self.platform) = (caller, server, configuration, platform)
    }

    /// The schema as this connection has last seen it; `nil` while there is none.
    var installed: Installed? { state.withLock { $0 } }

    /// When this connection has begun to install the schema, or has finished.
    var lastInstallationStep: LeaseClock.Instant? { installationStep.withLock { $0 } }

    /// Whether the answer to many statuses is bounded. Without a schema they are empty.
    var postpones: Bool { installed.map { $0.version >= PostgresSchema.oldestPostponingVersion } ?? true }

    /// Only version 3 and later report the mark. So an older schema has been upgraded since the handshake.
    func note(tables: Int64) {
        state.withLock { installed in
            installed = installed.map { Installed(version: max($0.version, 3), tables: tables) }
        }
    }

    /// Ends the handshake, once the schema is checked and the caller's statement is prepared.
    func use(_ installed: Installed, on server: ServerState) async throws {
        // The older `dlock.run` uses the path of the session. A pooler could pass the setting to the application.
        if installed.version < PostgresSchema.oldestSafeVersion, !caller.polls, !server.isPooled {
            try await server.connection.rows(.simple("SET search_path = pg_catalog, pg_temp"))
        }
        // From now on the server refuses what is still on its way on earlier connections.
        if caller.isReconnect { try await server.connection.rows(caller.statement([Request(.reconnect)])) }
        state.withLock { $0 = installed }
    }

    /// Runs one batch at a time. It is called on the event loop, and completes there.
    func call(_ requests: [Request], then completion: @escaping @Sendable (Result<String, any Error>) -> Void) {
        guard installed == nil else {
            return server.connection.bound.value.send(caller.statement(requests)) { reply in
                completion(reply.map { $0.first?.first.flatMap { $0 } ?? "" })
            }
        }
        platform.tasks.start { [self] in
            do {
                let answers = try await findSchema(for: requests)
                platform.executor.onLoop {
                    if let answers { completion(.success(answers)) } else { self.call(requests, then: completion) }
                }
            } catch {
                platform.executor.onLoop { completion(.failure(error)) }
            }
        }
    }

    /// Returns the answers of an empty store; `nil` once the schema is there.
    private func findSchema(for requests: [Request]) async throws -> String? {
        var server = try await currentState()
        if !server.isInstalled {
            let answers = requests.compactMap { $0.answerWithoutSchema(at: server.time) }
            if answers.count == requests.count { return answers.joined(separator: "\n") }
            installationStep.withLock { $0 = platform.clock.now }
            do {
                try await server.install(for: .client, within: configuration.requestTimeout * 2)
            } catch let error as PostgresError where error.code == "42501" {
                let reason = error.reason(server.schema.installationAdvice)
                throw ConnectionFailure(.denied, "cannot install the schema: \(reason)")
            }
            installationStep.withLock { $0 = platform.clock.now }
            server = try await currentState()
        }
        return try await endingOnError {
            let installed = try await server.checkSchema(sendingAlso: caller.preparation)
            try await use(installed, on: server)
            return nil
        }
    }

    private func currentState() async throws -> ServerState {
        try await endingOnError {
            try await ServerState(on: server.connection, server.schema, timeout: configuration.queryTimeout)
        }
    }

    /// A late part of the handshake fails as an early one does: the client reconnects, perhaps to another host.
    private func endingOnError<Value>(_ step: () async throws -> Value) async throws -> Value {
        do {
            return try await step()
        } catch {
            let failure = ConnectionFailure(inHandshake: error)
            platform.executor.onLoop { self.server.connection.bound.value.end(failure) }
            throw failure.kind == .passing ? RequestFailure.notSent(failure.reason) : failure
        }
    }
}
