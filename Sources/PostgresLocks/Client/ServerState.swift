import NetworkSupport

/// What a client asks first: whether a server can hold locks, and how it is reached.
struct ServerState: Sendable {
    let version: Int
    let isInstalled: Bool
    /// Whether a pooler or proxy has announced another process than the one that answers.
    let isPooled: Bool

    /// - Throws: `ConnectionFailure` for a server that cannot hold locks, or the error of a statement.
    init(on connection: ConnectionHandle, _ schema: PostgresSchema) async throws {
        let values = try await connection.values(.unnamed(Self.sql, [schema.name]))
        version = (values["version"].flatMap { Int($0) } ?? 0) / 10_000
        isInstalled = values["installed"] == "true"
        isPooled = values["process"] != connection.process?.description
        guard version >= 14 else {
            throw ConnectionFailure(.failed, "it is PostgreSQL \(version); locks need version 14 or later")
        }
        guard values["read-only"] == "off" else {
            let remedy = "name the primary in the URL, or all hosts, and check default_transaction_read_only"
            throw ConnectionFailure(.passing, "the server is read-only; \(remedy)")
        }
    }

    func polls(_ pooler: PostgresConfiguration.Pooler) -> Bool { pooler == .auto ? isPooled : pooler == .transaction }

    /// Checks the version of the installed schema.
    ///
    /// - Throws: `ConnectionFailure` if this client must not use it, or the error of a statement.
    static func checkVersion(of schema: PostgresSchema, on connection: ConnectionHandle) async throws {
        let row = try await connection.rows(.simple(schema.adapt("SELECT version, oldest_client FROM dlock.meta")))
            .first
        let numbers = (row ?? []).compactMap { $0.flatMap { Int($0) } }
        guard numbers.count == 2 else { throw MalformedAnswer() }
        guard numbers[1] <= PostgresSchema.version else {
            let found = "the schema \(schema.name) has version \(numbers[0]), which is too new for this client"
            throw ConnectionFailure(
                .failed,
                "\(found) (version \(PostgresSchema.version)); upgrade dlock or the library"
            )
        }
    }

    private static let sql = """
        VALUES ('version', current_setting('server_version_num')), ('process', pg_backend_pid()::text),
               ('read-only', current_setting('transaction_read_only')),
               ('installed', EXISTS (SELECT FROM pg_class WHERE relname = 'meta' AND relnamespace =
                                     (SELECT oid FROM pg_namespace WHERE nspname = $1))::text)
        """
}
