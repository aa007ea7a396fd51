import DistributedLocks
import NetworkSupport

/// The result of the first query on a connection: the server's version, whether the schema is installed, and whether a
/// pooler is in between. Its methods make the further checks of a handshake.
///
/// A value exists only for a writable server of version 14 or later. The first query reads only system catalogs, so it
/// works without the schema, and does not wait for a lock on the schema's tables.
struct ServerState: Sendable {
    let connection: ConnectionHandle
    let schema: PostgresSchema
    /// The server's statement timeout for each query.
    private let timeout: Duration
    private let values: [String: String]

    /// Queries the server.
    ///
    /// - Throws: `ConnectionFailure` for a server that cannot hold locks, or the error of a statement.
    init(on connection: ConnectionHandle, _ schema: PostgresSchema, timeout: Duration) async throws {
        (self.connection, self.schema, self.timeout) = (connection, schema, timeout)
        values = try await connection.values(.query(schema.adapt(Self.sql), within: timeout))
        guard version >= 14 else {
            throw ConnectionFailure(.failed, "it is PostgreSQL \(version); locks need version 14 or later")
        }
        guard values["read-only"] == "off" else {
            let remedy = "name the primary in the URL, or all hosts, and check default_transaction_read_only"
            throw ConnectionFailure(.passing, "the server is read-only; \(remedy)")
        }
    }

    /// The major version of PostgreSQL.
    var version: Int64 { number("version") / 10_000 }
    var time: UnixTime { UnixTime(microseconds: number("time")) }
    var isInstalled: Bool { values["installed"] == "true" }
    /// Whether a pooler or proxy is in between: the pid that the login announced is not that of the server process.
    var isPooled: Bool { values["process"] != connection.process?.description }

    /// Whether the client has to poll for its messages, since notifications may not reach it.
    func polls(_ pooler: PostgresConfiguration.Pooler) -> Bool { pooler == .auto ? isPooled : pooler == .transaction }

    /// Adapts SQL that is written for the schema `dlock` to the configured one, with a timeout and a safe search path.
    func query(_ sql: String) -> Statement { .query(schema.adapt(sql), within: timeout) }

    /// Runs such a query, and returns the first column of its first row.
    func value(_ sql: String) async throws -> String? { try await connection.rows(query(sql)).first?.first ?? nil }

    /// Checks that this client may use the installed schema.
    ///
    /// - Parameter next: A statement that shares the round trip.
    /// - Returns: The schema's version, and the mark by which a client notices that the tables were replaced.
    /// - Throws: `ConnectionFailure`, or the error of a statement.
    @discardableResult
    func checkSchema(sendingAlso next: Statement? = nil) async throws -> Procedure.Installed {
        // A logical replica is refused: its locks would not exclude the publisher's, and a duplicate key would stop the
        // replication.
        if values["has-subscriptions"] == "true", let name = try await value(Self.subscription) {
            let remedy = "lock on the publisher, disable the subscription, or use another lock-schema"
            throw ConnectionFailure(.passing, "the subscription \(excerpt(name)) writes to the schema; \(remedy)")
        }
        // Every version of the schema accepts the filenode of the table `claims` in place of the mark.
        let file = number("file")
        let mark = values["has-mark"] == "true" ? "dlock.tables()" : "\(file)"
        let statements = [query("SELECT version, oldest_client, \(mark) FROM dlock.meta"), next].compactMap(\.self)
        guard let row = try await connection.rows(statements).first else {
            // From version 3 on, `meta` may be empty.
            if let version = try await schemaVersion(), version >= 3 { return .init(version: version, tables: file) }
            throw ConnectionFailure(.failed, "the table \(schema.name).meta is empty; run 'dlock schema --apply'")
        }
        let numbers = row.compactMap { $0.flatMap { Int($0) } }
        guard numbers.count == 3 else { throw MalformedAnswer() }
        guard numbers[1] <= PostgresSchema.version else {
            let found = "the schema \(schema.name) has version \(numbers[0]), which is too new for this client"
            throw ConnectionFailure(
                .failed,
                "\(found) (version \(PostgresSchema.version)); upgrade dlock or the library"
            )
        }
        return .init(version: numbers[0], tables: Int64(numbers[2]))
    }

    /// Refuses a Pgpool-II that sends each statement to all nodes, where each node would draw its own fencing token.
    ///
    /// Behind any other proxy the check makes the server log a syntax error. So only an installation and `dlock doctor`
    /// run it.
    func refuseStatementReplication() async throws {
        guard isPooled || values["port"] != connection.server.hostAndPort.port,
            let mode = try? await connection.rows(.simple("PGPOOL SHOW backend_clustering_mode")).first?.first ?? nil,
            ["native_replication", "snapshot_isolation"].contains(mode)
        else { return }
        let found = "it is Pgpool-II in \(mode) mode, where each node would draw another token"
        throw ConnectionFailure(.failed, "\(found); use streaming_replication, or another database")
    }

    private func number(_ name: String) -> Int64 { values[name].flatMap { Int64($0) } ?? 0 }

    private static let sql = """
        WITH s AS (SELECT oid FROM pg_namespace WHERE nspname = 'dlock'),
             t AS (SELECT relname, relfilenode FROM pg_class
                    WHERE relname IN ('meta', 'claims') AND relnamespace = (TABLE s))
        VALUES ('version', current_setting('server_version_num')), ('process', pg_backend_pid()::text),
               ('read-only', current_setting('transaction_read_only')), ('port', current_setting('port')),
               ('time', (date_part('epoch', clock_timestamp()) * 1e6)::bigint::text),
               ('installed', EXISTS (SELECT FROM t WHERE relname = 'meta')::text),
               ('file', (SELECT relfilenode FROM t WHERE relname = 'claims')::text),
               ('has-mark', EXISTS (SELECT FROM pg_proc WHERE proname = 'tables' AND pronamespace = (TABLE s)
                                       AND has_function_privilege(oid, 'EXECUTE'))::text),
               ('has-subscriptions', (pg_relation_size('pg_subscription_rel') > 0
                                      AND has_table_privilege('pg_subscription_rel', 'SELECT')
                                      AND has_column_privilege('pg_subscription', 'subname', 'SELECT'))::text)
        """

    /// Finds a subscription that writes to the schema. The query is separate, since a server may hide these catalogs.
    private static let subscription = """
        SELECT subname FROM pg_subscription s JOIN pg_subscription_rel ON srsubid = s.oid
         WHERE subenabled AND srrelid = to_regclass('dlock.claims') LIMIT 1
        """
}
