import DistributedLocks
import NIOCore
import NetworkSupport

/// A short-lived connection for `dlock doctor` and `dlock schema --apply`.
///
/// Unlike the connection of a store, it never installs the schema by itself. It makes one round of attempts to connect,
/// and its whole use has a timeout, so these commands do not hang on a server that is down.
enum AdminConnection {
    /// Connects to the primary, runs `body`, and disconnects. A timeout or a cancellation ends the connection, which
    /// fails the statement that `body` waits for. Without `outlastsSlowLookup`, a slow DNS lookup is an error, which the
    /// doctor reports.
    static func with<Value>(
        _ configuration: PostgresConfiguration,
        on platform: ClientPlatform,
        outlastsSlowLookup: Bool = false,
        _ body: (ServerState) async throws -> Value
    ) async throws -> Value {
        let schema = try PostgresSchema(named: configuration.schema)
        let handlers = Connector<ServerState>.Handlers(prepare: { (connection, _) throws(ConnectionFailure) in
            do {
                return try await ServerState(on: connection, schema, timeout: configuration.queryTimeout)
            } catch {
                throw ConnectionFailure(inHandshake: error)
            }
        })
        let timers = Timers(clock: platform.clock, executor: platform.executor)
        defer { timers.close() }
        let connector = Connector(configuration, on: platform, timers: timers, handlers)
        defer { connector.close() }
        let limit = configuration.connectTimeout * 2 + configuration.requestTimeout * 2
        let start = platform.clock.now
        var end = start.advanced(by: limit)
        let server: ServerState
        do {
            server = try await connector.connection(.oneRound(until: end))
        } catch let error as LockError where outlastsSlowLookup {
            guard case .unreachable = error, let lookupLimit = platform.lookups.limit(ofRequestAt: start) else {
                throw error
            }
            server = try await connector.connection(.patient(until: lookupLimit))
            end = platform.clock.now.advanced(by: limit)
        }
        timers.schedule(at: end) { server.connection.end("timed out after \(limit.shortText)") }
        return try await withTaskCancellationHandler {
            try await body(server)
        } onCancel: {
            connector.close()
        }
    }
}
