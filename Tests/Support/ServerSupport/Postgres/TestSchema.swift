import DistributedLocks
import Logging
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks

/// The place of one test's locks. Its SQL says `dlock`, whatever the name of the schema is.
struct TestSchema: Sendable {
    let server: TestPostgres
    let name: String
    /// The options of all its URLs.
    var usualOptions: [String] = []

    /// For tests of failovers and restores that are not about the pause after them.
    var withoutGrace: TestSchema { TestSchema(server: server, name: name, usualOptions: ["restart-grace=off"]) }

    static func new(_ kind: PostgresKind = .system) async throws -> TestSchema {
        try await TestPostgres.shared(kind).newSchema()
    }

    /// Without TLS, which a proxy cannot read.
    func url(as user: String = "app", at address: String? = nil, _ options: String...) -> String {
        let query = (["sslmode=disable", "lock-schema=\(name)"] + usualOptions + options).joined(separator: "&")
        return "postgres://\(user):\(PostgresKind.password)@\(address ?? server.address)/shop?\(query)"
    }

    /// For a client that installs or upgrades the schema, which takes long on a busy machine.
    func patientURL(as user: String = "app", at address: String? = nil) -> String {
        url(as: user, at: address, "connect-timeout=30s", "timeout=30s")
    }

    /// A new place with the schema of an earlier release.
    static func old(_ kind: PostgresKind = .system, version: Int = 1) async throws -> TestSchema {
        let schema = try await new(kind)
        try await schema.connect().run(releasedSQL(version: version))
        return schema
    }

    /// Runs a body with two clients.
    func withServices(at url: String? = nil, _ body: (LockService, LockService) async throws -> Void) async throws {
        try await closing(all: (0..<2).map { _ in LockService(try PostgresStore(url ?? self.url())) }) {
            try await body($0[0], $0[1])
        }
    }

    /// Acquires and releases a lock with a new client.
    func lockOnce(at url: String? = nil) async throws {
        _ = try await closing(LockService(try PostgresStore(url ?? self.url()))) {
            try await $0.lock("a").acquire().release()
        }
    }

    var exists: Bool {
        get async throws { try await !sql("SELECT FROM pg_namespace WHERE nspname = 'dlock'").isEmpty }
    }

    var version: Int? {
        get async throws { try await sql("SELECT version FROM dlock.meta").first.flatMap { Int($0) } }
    }

    /// The definition, owner and grants of each routine and relation, and all columns.
    func catalog() async throws -> [String] {
        let rows = try await sql(
            """
            SELECT proname, pg_get_functiondef(oid), proowner, proacl FROM pg_proc
             WHERE pronamespace = 'dlock'::regnamespace ORDER BY 1, 2;
            SELECT relname, pg_get_viewdef(oid), pg_get_indexdef(oid), reloptions, relowner, relacl,
                   ARRAY(SELECT (attname, atttypid::regtype, attnotnull) FROM pg_attribute WHERE attrelid = c.oid ORDER BY attnum)
              FROM pg_class c WHERE relnamespace = 'dlock'::regnamespace ORDER BY 1
            """
        )
        return rows.map { $0.replacing(name, with: "dlock") }
    }

    /// Waits until SQL returns these rows.
    func waitFor(_ rows: [String], from text: String) async throws {
        let database = try await connect(as: "admin")
        var found: [String] = []
        try await waitUntil("\(rows) from \(text)", details: { "(last rows: \(found))" }) {
            found = try await database.run(text)
            return found == rows
        }
    }

    func install() async throws { try await connect().run(SchemaScript().sql(for: .client)) }

    /// Version 1 is that of 0.2.0, 3 that of 0.3.0, 4 that of 0.3.1, 5 that of 0.4.0, and 7 that of 0.5.0.
    static func releasedSQL(version: Int) throws -> String {
        let commit = try #require([1: "4e0df35", 3: "8d17889", 4: "60e0d98", 5: "1b66d32", 7: "bfcbb10"][version])
        return try StoredData.text("\(commit)/postgres/schema.sql")
    }

    func installVersion1(as user: String = "app") async throws {
        try await connect(as: user).run(Self.releasedSQL(version: 1))
    }

    func installVersion3(as user: String = "app") async throws {
        try await connect(as: user).run(Self.releasedSQL(version: 3))
    }

    /// What `dlock schema --apply` does.
    func apply(as user: String = "app", at address: String? = nil, subscribersAreReady: Bool = false) async throws {
        let configuration = try PostgresConfiguration(url: patientURL(as: user, at: address))
        _ = try await PostgresSchema.apply(
            configuration,
            subscribersAreReady: subscribersAreReady,
            logger: Logger(label: "schema")
        )
    }

    /// Retries, since on a busy machine one request can outlast the upgrade's lock timeout.
    func upgrade(as user: String = "app", at address: String? = nil, subscribersAreReady: Bool = false) async throws {
        try await waitUntil("the upgrade") {
            do { try await apply(as: user, at: address, subscribersAreReady: subscribersAreReady) } catch let error
                as LockError
            {
                guard error.cause == .server(code: "55P03") else { throw error }
                return false
            }
            return true
        }
    }

    func connect(as user: String = "app", at address: String? = nil) async throws -> SQLConnection {
        try await SQLConnection(PostgresConfiguration(url: url(as: user, at: address, "connect-timeout=30s")))
    }

    /// Runs SQL as the superuser.
    @discardableResult
    func sql(_ text: String) async throws -> [String] { try await connect(as: "admin").run(text) }
}

/// A connection for SQL, as an application has one beside its locks.
final class SQLConnection: Sendable {
    let handle: ConnectionHandle
    private let schema: PostgresSchema
    private let connector: Connector<ConnectionHandle>
    private let timers = Timers(clock: .continuous)

    init(_ configuration: PostgresConfiguration) async throws {
        schema = try PostgresSchema(named: configuration.schema)
        let platform = try ClientPlatform(for: configuration, .continuous, .system, Logger(label: "sql"))
        connector = Connector(configuration, on: platform, timers: timers, .init(prepare: { handle, _ in handle }))
        do {
            handle = try await connector.connection(.oneRound(until: platform.clock.now.advanced(by: .seconds(60))))
        } catch {
            connector.close()
            throw error
        }
    }

    deinit {
        connector.close()
        timers.close()
    }

    /// Returns each row with `|` between its columns.
    @discardableResult
    func run(_ text: String, _ parameters: String...) async throws -> [String] {
        defer { withExtendedLifetime(self) {} }
        let sql = schema.adapt(text)
        return try await handle.rows(parameters.isEmpty ? .simple(sql) : .unnamed(sql, parameters))
            .map { $0.map { $0 ?? "" }.joined(separator: "|") }
    }

    /// Begins a guarded transaction. Returns `false` if the guard refuses.
    func begin(under lease: Lease, isolation: String = "READ COMMITTED") async throws -> Bool {
        let arguments = lease.postgresGuard
        return try await begin(guarding: arguments.name, token: arguments.token, isolation: isolation)
    }

    func begin(guarding name: [UInt8], token: Int64, isolation: String = "READ COMMITTED") async throws -> Bool {
        try await run("BEGIN ISOLATION LEVEL \(isolation)")
        do {
            try await run("SELECT dlock.guard($1::bytea, $2)", "\\x" + String(hex: name), "\(token)")
            return true
        } catch let error as PostgresError where error.code == "DL001" {
            try await run("ROLLBACK")
            return false
        }
    }
}
