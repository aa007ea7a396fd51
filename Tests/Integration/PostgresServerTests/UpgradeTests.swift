import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// Upgrades from the PostgreSQL schemas of earlier releases. An upgrade must give the same schema as a new
/// installation, keep locks, tokens and privileges, and change nothing if it fails. `scripts/versions` also tests the
/// clients of those releases.
///
/// Numbers such as `from` are schema versions. A guard is an open transaction that has called `dlock.guard`
/// (`begin(under:)`), which keeps the lock from the next holder. The doctor is `dlock doctor`.
@Suite struct UpgradeTests {
    private func oldSchema(_ kind: PostgresKind = .system, version: Int = 1) async throws -> TestSchema {
        let schema = try await TestSchema.new(kind)
        try await schema.connect().run(TestSchema.releasedSQL(version: version))
        return schema
    }

    private func version(of schema: TestSchema) async throws -> Int? {
        try await schema.sql("SELECT version FROM dlock.meta").first.flatMap { Int($0) }
    }

    /// The definition, owner and grants of each routine and relation, and all columns.
    private func catalog(of schema: TestSchema) async throws -> [String] {
        let rows = try await schema.sql(
            """
            SELECT proname, pg_get_functiondef(oid), proowner, proacl FROM pg_proc
             WHERE pronamespace = 'dlock'::regnamespace ORDER BY 1, 2;
            SELECT relname, pg_get_viewdef(oid), pg_get_indexdef(oid), reloptions, relowner, relacl,
                   ARRAY(SELECT (attname, atttypid::regtype, attnotnull) FROM pg_attribute WHERE attrelid = c.oid ORDER BY attnum)
              FROM pg_class c WHERE relnamespace = 'dlock'::regnamespace ORDER BY 1
            """
        )
        return rows.map { $0.replacingOccurrences(of: schema.name, with: "dlock") }
    }

    @Test(arguments: PostgresKind.forSlowTests, [1, 3, 4, 5])
    func `Concurrent upgrades by an administrator give what the owner would install`(_ kind: PostgresKind, from: Int)
        async throws
    {
        let (old, new) = (try await oldSchema(kind, version: from), try await TestSchema.new(kind))
        try await new.install()
        let expected = try await catalog(of: new)
        #expect(try await catalog(of: old) != expected)
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<3 { group.addTask { try await old.upgrade(as: "admin") } }
        }
        // Older deployments may keep running their SQL.
        for version in [1, 3, 4, 5, 7] { try await old.connect().run(TestSchema.releasedSQL(version: version)) }
        #expect(try await catalog(of: old) == expected)
        #expect(try await version(of: old) == PostgresSchema.version)
    }

    @Test(arguments: [1, 3])
    func `Clients use an old schema without changing it, and the doctor warns of it`(version: Int) async throws {
        let schema = try await oldSchema(version: version)
        let before = try await catalog(of: schema)
        let findings = try await StoreKind.postgres.diagnose(schema.url())
        findings.expect(
            .warning,
            "schema",
            saying: "version \(version), owned by app; this version has a security hole"
        )
        #expect(findings.remedy("schema").contains("dlock schema --apply"))
        findings.expect(.ok, "trial")
        // A client that has lost the race to install runs the installation on an existing schema.
        try await schema.install()
        #expect(try await catalog(of: schema) == before)
    }

    @Test func `An upgrade keeps the privileges of a role, which do not allow an upgrade`() async throws {
        let schema = try await oldSchema()
        let role = schema.name
        try await schema.sql(
            """
            CREATE ROLE \(role) LOGIN PASSWORD '\(PostgresKind.password)'; GRANT USAGE ON SCHEMA dlock TO \(role);
            GRANT SELECT ON dlock.locks, dlock.meta TO \(role); GRANT EXECUTE ON ROUTINE dlock.run, dlock.step TO \(role);
            GRANT EXECUTE ON FUNCTION dlock.guard(bytea, bigint) TO PUBLIC
            """
        )
        try await schema.withServices(at: schema.url(as: role)) { service, _ in
            let lease = try await service.lock("a").acquire()
            await expectError("denied", saying: "owner of the routines") { try await schema.upgrade(as: role) }
            try await schema.connect(as: role).run(PostgresSchema().sql)
            #expect(try await version(of: schema) == 1, "the printed SQL only warns")
            try await schema.upgrade()
            try await schema.upgrade(as: role)
            let mark = try await schema.sql("SELECT dlock.tables()")
            #expect(try await schema.connect(as: role).run("SELECT dlock.tables()") == mark)
            #expect(try await schema.connect(as: role).run("SELECT name FROM dlock.locks") == ["a"])
            #expect(try await schema.connect(as: role).begin(under: lease))
            #expect(await lease.release() == .released)
        }
    }

    @Test(arguments: PostgresKind.forSlowTests, [1, 3, 4, 5])
    func `A holder, its open guard and its waiters last through an upgrade`(_ kind: PostgresKind, from: Int)
        async throws
    {
        let schema = try await oldSchema(kind, version: from)
        try await schema.withServices { first, second in
            let lease = try await first.lock("a", options: LockOptions(ttl: .seconds(300))).acquire()
            let database = try await schema.connect()
            #expect(try await database.begin(under: lease))
            let waiters = [try await second.lock("a").queue(), try await first.lock("a").queue()]
            try await schema.upgrade()
            #expect(await lease.release() == .released)
            #expect(try await schema.sql("SELECT state FROM dlock.locks") == ["guarded", "waits", "waits"])
            try await database.run("COMMIT")
            try await waiters[1].turn(after: waiters[0].turn(after: lease))
        }
    }

    @Test(arguments: [1, 3, 4, 5])
    func `A guarded counter loses no update during an upgrade through a pooler`(from: Int) async throws {
        let schema = try await oldSchema(version: from)
        func waitForCommits() async throws {
            let goal = try await schema.sql("SELECT n + 3 FROM dlock.counter")[0]
            try await waitUntil("commits") {
                try await schema.sql("SELECT n >= \(goal) FROM dlock.counter") == ["t"]
            }
        }
        try await TestPooler.with(schema.server, settings: TestPooler.rotation) { pooler in
            try await GuardedCounter(schema).check {
                try await waitForCommits()
                try await schema.upgrade(at: pooler.address)
                try await waitForCommits()
            }
        }
        #expect(try await version(of: schema) == PostgresSchema.version)
    }

    /// The blockers stand for a running lock request, a dump, and a monitoring query.
    @Test(arguments: [
        #"SELECT dlock.step('[{"op":"list"}]', NULL, 0, NULL)"#, "LOCK dlock.clients IN ACCESS SHARE MODE",
        "TABLE dlock.locks",
    ])
    func `A blocked upgrade gives up, and changes nothing`(_ statement: String) async throws {
        let schema = try await oldSchema()
        let (before, blocker) = (try await catalog(of: schema), try await schema.connect())
        try await blocker.run("BEGIN; \(statement)")
        await expectError("storeFailed", saying: "nothing was changed", "retry") { try await schema.apply() }
        try await schema.withServices { service, _ in try await service.lock("a").expectFree() }
        #expect(try await catalog(of: schema) == before)
        try await blocker.run("COMMIT")
        try await schema.upgrade()
    }

    /// Invents a future schema version, whose migration step records the lock timeout under which it runs.
    @Test func `A later step runs once, as the owner and with a short lock timeout`() async throws {
        let schema = try await oldSchema()
        var later = SchemaScript()
        later.version += 1
        later.steps[later.version] = "CREATE TABLE dlock.extra AS SELECT current_setting('lock_timeout');"
        later.routines.append("CREATE OR REPLACE FUNCTION dlock.more() RETURNS int LANGUAGE sql AS 'SELECT 1';")
        let database = try await schema.connect(as: "admin")
        let settings = "SELECT current_user, current_setting('lock_timeout');"
        for _ in 0..<2 {
            let rows = try await database.run(settings + later.sql(for: .script) + settings)
            #expect(rows.count == 2 && rows.first == rows.last, "the caller's settings are restored")
            later.version += 1
        }
        #expect(try await schema.connect().run("SELECT *, dlock.more() FROM dlock.extra") == ["200ms|1"])
        #expect(try await schema.sql("SELECT has_function_privilege('public', 'dlock.more()', 'EXECUTE')") == ["f"])

        // Not even the row of an older version leads to a downgrade.
        try await schema.sql("UPDATE dlock.meta SET version = 1")
        try await schema.upgrade()
        let findings = try await StoreKind.postgres.diagnose(schema.url())
        findings.expect(.ok, "schema", saying: "version \(PostgresSchema.version + 2)")
    }

    /// New tokens must exceed `swept_token`, which is set far ahead of the clock here.
    @Test func `An upgrade keeps the floor of the tokens`() async throws {
        let schema = try await oldSchema()
        try await schema.sql("UPDATE dlock.meta SET swept_token = 8e15")
        try await schema.upgrade()
        try await schema.withServices { (service, _) throws in
            #expect(try await service.lock("a").expectFree().number == 8_000_000_000_000_001)
        }
    }

    @Test func `An upgrade repairs an old schema without its row`() async throws {
        let schema = try await oldSchema()
        try await schema.sql("TRUNCATE dlock.meta")
        try await schema.withServices { first, second in
            await expectError("storeFailed", saying: "dlock schema --apply") { try await first.list() }
            try await schema.upgrade()
            try await second.lock("a").expectFree()
        }
    }

    @Test func `An event trigger of the application keeps its search path`() async throws {
        try await TestPostgres.with { server in
            try await server.schema.sql(
                """
                CREATE TABLE public.audit (tag text);
                CREATE FUNCTION public.audit() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
                    AS 'BEGIN INSERT INTO audit VALUES (tg_tag); END';
                CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION public.audit()
                """
            )
            try await server.schema.apply()
            #expect(try await server.schema.sql("TABLE audit").contains("CREATE SCHEMA"))
        }
    }

    @Test func `Another program's table meta is not taken for an old schema`() async throws {
        let database = try await TestSchema.new().connect()
        try await database.run("CREATE SCHEMA dlock; CREATE TABLE dlock.meta (version int)")
        let error = await #expect(throws: PostgresError.self) { try await database.run(PostgresSchema().sql) }
        #expect(error?.code == "DL004")
    }
}
