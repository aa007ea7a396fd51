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
    /// The version of the installed routines; `nil` if there are none.
    var schemaVersion: Int? { values["schema-version"].flatMap { Int($0) } }
    var isSchemaTooOld: Bool { isInstalled && schemaVersion.map { $0 < PostgresSchema.version } == true }
    /// Whether a pooler or proxy is in between: the pid that the login announced is not that of the server process.
    var isPooled: Bool { values["process"] != connection.process?.description }

    /// Whether the client has to poll for its messages, since notifications may not reach it.
    func polls(_ pooler: PostgresConfiguration.Pooler) -> Bool { pooler == .auto ? isPooled : pooler == .transaction }

    /// Adapts SQL that is written for the schema `dlock` to the configured one, with a timeout and a safe search path.
    func query(_ sql: String) -> Statement { .query(schema.adapt(sql), within: timeout) }

    /// Runs such a query, and returns the first column of its first row.
    func value(_ sql: String) async throws -> String? { try await connection.rows(query(sql)).first?.first ?? nil }

    /// Checks that this client may use the installed schema, which must not be too old.
    ///
    /// - Parameter next: A statement that shares the round trip.
    /// - Returns: The mark by which a client notices that the tables were replaced.
    /// - Throws: `ConnectionFailure`, or the error of a statement.
    @discardableResult
    func checkSchema(sendingAlso next: Statement? = nil) async throws -> Int64 {
        try await refuseSubscriber()
        let statements = [query(Self.meta), next].compactMap(\.self)
        let numbers = try await connection.rows(statements).first?.compactMap { $0.flatMap { Int64($0) } } ?? []
        guard numbers.count == 3 else { throw MalformedAnswer() }
        guard numbers[1] <= PostgresSchema.version else {
            let found = "the schema \(schema.name) has version \(numbers[0]), which is too new for this client"
            throw ConnectionFailure(
                .failed,
                "\(found) (version \(PostgresSchema.version)); upgrade dlock or the library"
            )
        }
        return numbers[2]
    }

    /// Refuses a logical replica: its locks would not exclude the publisher's, and a duplicate key would stop the
    /// replication.
    func refuseSubscriber() async throws {
        guard values["has-subscriptions"] == "true", let name = try await value(Self.subscription) else { return }
        let remedy = "lock on the publisher, disable the subscription, or use another lock-schema"
        throw ConnectionFailure(.passing, "the subscription \(excerpt(name)) writes to the schema; \(remedy)")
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
        VALUES ('version', current_setting('server_version_num')), ('process', pg_backend_pid()::text),
               ('read-only', current_setting('transaction_read_only')), ('port', current_setting('port')),
               ('time', (date_part('epoch', clock_timestamp()) * 1e6)::bigint::text),
               ('installed', EXISTS (SELECT FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
                                      WHERE nspname = 'dlock' AND relname = 'meta')::text),
               ('schema-version', (\(SchemaScript.installedVersion))::text),
               ('has-subscriptions', (pg_relation_size('pg_subscription_rel') > 0
                                      AND has_table_privilege('pg_subscription_rel', 'SELECT')
                                      AND has_column_privilege('pg_subscription', 'subname', 'SELECT'))::text)
        """

    /// Returns one row also if the table is empty, as after a dump without data.
    private static let meta = """
        SELECT coalesce(max(version), 0), coalesce(max(oldest_client), 0), dlock.tables() FROM dlock.meta
        """

    /// Finds a subscription that writes to the schema. The query is separate, since a server may hide these catalogs.
    private static let subscription = """
        SELECT subname FROM pg_subscription s JOIN pg_subscription_rel ON srsubid = s.oid
         WHERE subenabled AND srrelid = to_regclass('dlock.claims') LIMIT 1
        """
}
