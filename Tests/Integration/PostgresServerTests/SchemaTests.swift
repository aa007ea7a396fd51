import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

@Suite struct SchemaTests {
    /// A role without rights, with the name of the schema.
    private func makeRole(_ schema: TestSchema, settings: [String] = []) async throws -> String {
        let changes = settings.map { "ALTER ROLE \(schema.name) SET \($0);" }.joined()
        try await schema.sql("CREATE ROLE \(schema.name) LOGIN PASSWORD '\(PostgresKind.password)'; \(changes)")
        return schema.name
    }

    @Test(arguments: PostgresKind.allCases)
    func `Twenty clients install at once, in an empty schema and with unusual defaults`(_ kind: PostgresKind)
        async throws
    {
        let schema = try await TestSchema.new(kind)
        let settings = [
            "default_transaction_isolation = serializable", "search_path = ''", "standard_conforming_strings = off",
            "bytea_output = escape", "client_min_messages = debug1", "synchronous_commit = off",
        ]
        let role = try await makeRole(schema, settings: settings)
        try await schema.sql("CREATE SCHEMA dlock AUTHORIZATION \(role)")
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<20 {
                group.addTask {
                    try await schema.lockOnce(at: schema.url(as: role, "connect-timeout=30s", "timeout=30s"))
                }
            }
        }
        #expect(try await schema.sql("SELECT version FROM dlock.meta") == ["\(PostgresSchema.version)"])
    }

    @Test func `A role needs the grants that the SQL lists, and cannot read owners`() async throws {
        let schema = try await TestSchema.new()
        let role = try await makeRole(schema)
        let url = schema.url(as: role)
        await expectError("denied", saying: "cannot install", "dlock schema --name", "[code 42501]") {
            try await schema.lockOnce(at: url)
        }
        try await schema.install()
        let grants = try PostgresSchema().sql.split(separator: "\n").filter { $0.hasPrefix("--   GRANT") }
        #expect(grants.count == 3)
        for grant in grants {
            await expectError("denied", saying: "the grants at the top") { try await schema.lockOnce(at: url) }
            try await StoreKind.postgres.diagnose(url).expect(.unfit, "rights")
            try await schema.sql(String(grant.dropFirst(2)).replacing("TO app", with: "TO \(role)"))
        }
        try await schema.withServices(at: url) { service, _ in
            let (lease, database) = (try await service.lock("a").acquire(), try await schema.connect(as: role))
            #expect(try await database.begin(under: lease))
            #expect(try await database.run("SELECT name FROM dlock.locks") == ["a"])
            await #expect(throws: PostgresError.self) { try await database.run("TABLE dlock.claims") }
            await lease.release()
            try await schema.sql("REVOKE EXECUTE ON ALL ROUTINES IN SCHEMA dlock FROM \(role)")
            await expectError("denied", saying: "the grants at the top") { try await service.lock("b").acquire() }
        }
    }

    @Test func `A newer schema is used only if it admits this client, and is never replaced`() async throws {
        let schema = try await TestSchema.new()
        try await schema.install()
        try await schema.sql("UPDATE dlock.meta SET version = 99")
        try await schema.lockOnce()
        try await schema.sql("UPDATE dlock.meta SET oldest_client = 99")
        try await schema.install()
        await expectError("storeFailed", saying: "version 99", "upgrade dlock") { try await schema.lockOnce() }
        try await StoreKind.postgres.diagnose(schema.url()).expect(.unfit, "schema", saying: "version 99")
    }

    @Test func `Nothing is installed with install=never, or into the schema of an application`() async throws {
        let schema = try await TestSchema.new()
        await expectError("storeFailed", saying: "not installed", "dlock schema") {
            try await schema.lockOnce(at: schema.url("install=never"))
        }
        try await schema.connect().run("CREATE SCHEMA dlock; CREATE TABLE dlock.orders ()")
        await expectError("storeFailed", saying: "not empty", "lock-schema") { try await schema.lockOnce() }
    }

    @Test func `Requests that claim nothing install nothing, and see a later installation`() async throws {
        let schema = try await TestSchema.new()
        try await schema.withServices { reader, writer in
            #expect(try await reader.list().isEmpty)
            #expect(try await reader.status(of: "a").isIdle)
            #expect(try await reader.forceRelease("a").isEmpty)
            #expect(try await reader.lock("a").lastRun() == nil)
            var leaders = try reader.election("a").leaders.makeAsyncIterator()
            #expect(await leaders.next() == .some(nil))
            #expect(try await !schema.exists)
            let lease = try await writer.lock("a").acquire()
            #expect(await leaders.next()??.term == lease.fencingToken)
            await lease.release()
        }
    }

    @Test(arguments: PostgresKind.allCases)
    func `A login installs for its group, and can be dropped`(_ kind: PostgresKind) async throws {
        let schema = try await TestSchema.new(kind)
        for role in [schema.name + "_a", schema.name + "_b"] {
            try await schema.sql("CREATE USER \(role) PASSWORD '\(PostgresKind.password)' IN ROLE app")
            try await schema.lockOnce(at: schema.url(as: role))
            try await schema.sql("DROP ROLE \(role)")
        }
    }

    @Test func `A dropped schema is installed again, and its holders learn of their loss`() async throws {
        let schema = try await TestSchema.new().withoutGrace
        try await schema.withServices { service, _ in
            let lease = try await service.lock("a").acquire()
            try await schema.sql("DROP SCHEMA dlock CASCADE")
            try await service.lock("b").expectFree()
            try await waitUntil("the loss") { lease.loss == .removed }
        }
    }

    @Test func `A request inside a transaction of the caller is refused`() async throws {
        let schema = try await TestSchema.new()
        try await schema.install()
        let error = await #expect(throws: PostgresError.self) {
            try await schema.sql(#"BEGIN; CALL dlock.run('[{"op":"list"}]')"#)
        }
        #expect(error?.code == "2D000")
    }

    @Test func `The sweep removes only what has ended, and tokens keep growing`() async throws {
        let schema = try await TestSchema.new()
        try await schema.withServices { service, _ in
            let held = try await service.lock("held").acquire()
            let idle = try await service.lock("idle").expectFree()
            let crashed = #"[{"op":"acquire","name":"crashed","owner":"\#(OwnerID(from: .system))","ms":1}]"#
            try await schema.sql("CALL dlock.run('\(crashed)')")
            // As if the clock had been set back by an hour.
            try await schema.sql(
                """
                UPDATE dlock.names SET token = token + 3600e6; INSERT INTO dlock.mail VALUES (1, 'old', 0);
                INSERT INTO dlock.notes VALUES ('old', '', 0), ('note', '', 9e18);
                INSERT INTO dlock.clients VALUES (1, 1, 0); INSERT INTO dlock.watchers VALUES ('idle', 1, NULL, 0)
                """
            )
            let rest = """
                SELECT dlock.readable(name) FROM (SELECT name FROM dlock.names UNION ALL SELECT name FROM dlock.claims
                    UNION ALL SELECT name FROM dlock.notes UNION ALL SELECT name FROM dlock.watchers
                    UNION ALL SELECT 'mail' FROM dlock.mail UNION ALL SELECT 'client' FROM dlock.clients) x ORDER BY 1
                """
            // Ordinary requests start it.
            let batch = Request.array(Array(repeating: Request(.mail), count: 64))
            try await waitUntil("the sweep") {
                let database = try await schema.connect()
                for _ in 0..<20 { try await database.run("CALL dlock.run($1)", batch) }
                return try await schema.sql(rest) == ["held", "held", "note"]
            }
            #expect(try await service.lock("idle").expectFree().number > idle.number + 3_600_000_000)
            #expect(await held.release() == .released)
        }
    }
}
