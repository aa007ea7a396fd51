import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

/// Upgrades a schema that is too old for this client, as a part of the handshake.
///
/// Each connection makes one attempt. A script that fails has delayed the requests of older clients, and has put its
/// whole text into the server's log. So it is not sent while a blocker is in sight, and the pauses between connections
/// grow far beyond the usual ones.
final class SchemaUpgrade: Sendable {
    private let configuration: PostgresConfiguration
    private let platform: ClientPlatform
    private let pauses = Mutex(PollInterval(.milliseconds(100) ... .seconds(30), factor: 2))

    init(_ configuration: PostgresConfiguration, on platform: ClientPlatform) {
        self.configuration = configuration
        self.platform = platform
    }

    /// Upgrades the schema, or refuses it.
    ///
    /// - Throws: `ConnectionFailure`, or the error of a query.
    func run(on server: ServerState) async throws {
        try await server.refuseSubscriber()
        let versions = "version \(server.schemaVersion ?? 0) to \(PostgresSchema.version)"
        let need = "this client needs an upgrade of the schema \(server.schema.name) from \(versions)"
        let values = try await server.connection.values(server.query(UpgradeObstacle.sql))
        if let obstacle = UpgradeObstacle(values, configuration.installation) {
            throw ConnectionFailure(.failed, "\(need), but \(obstacle.cause); \(obstacle.remedy)")
        }
        if let process = try await blocker(on: server) {
            throw withPause(Self.blocked(need, by: "server process \(process) uses the schema; \(Self.retryAdvice)"))
        }
        do {
            try await server.install(for: .command, within: configuration.requestTimeout * 2)
        } catch let error as PostgresError where error.isTransient {
            throw withPause(Self.blocked(need, by: error.reason(Self.retryAdvice)))
        } catch let error as PostgresError {
            let reason = error.reason("nothing was changed; remove the cause, and run 'dlock schema --apply'")
            throw withPause(ConnectionFailure(.failed, "\(need), which has failed: \(reason)"))
        }
        platform.logger.warning("the schema \(server.schema.name) has been upgraded from \(versions)")
    }

    /// The server process of a transaction that uses the schema for longer than the script would wait for it.
    private func blocker(on server: ServerState) async throws -> String? {
        do {
            let before = try await server.connection.values(server.query(Self.users))
            guard !before.isEmpty else { return nil }
            let after = try await server.connection.values(server.query("SELECT pg_sleep(0.2);" + Self.users))
            return after.filter { before[$0.key] != nil }.values.min().map(excerpt)
        } catch let error as PostgresError where error.code == "42501" {
            // The server hides these views, so only the script can tell.
            return nil
        }
    }

    private func withPause(_ cause: ConnectionFailure) -> ConnectionFailure {
        var failure = cause
        let pause = pauses.withLock { $0.next() }
        failure.retryAfter = pause - platform.random.jitter(upTo: pause / 2)
        return failure
    }

    private static func blocked(_ need: String, by cause: String) -> ConnectionFailure {
        var failure = ConnectionFailure(.passing, "\(need), which is blocked: \(cause)")
        // A dump ends by itself, so a wait without a timeout outlasts it.
        failure.isFull = true
        return failure
    }

    private static let retryAdvice = "the upgrade is retried until no dump or long transaction is in its way"

    /// The transactions that use what every upgrade locks, with their server processes. The exclusive lock is that of
    /// another upgrade, for which the script waits without delaying anybody.
    private static let users = """
        SELECT virtualtransaction, pid FROM pg_locks JOIN pg_stat_activity USING (pid)
         WHERE datname = current_database() AND granted
           AND relation IN (to_regclass('dlock.clients'), to_regclass('dlock.locks'))
         GROUP BY 1, 2 HAVING bool_and(mode <> 'AccessExclusiveLock')
        """
}
