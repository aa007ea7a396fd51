import DistributedLocks
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// Upgrades from the PostgreSQL schemas of earlier releases. An upgrade must give the same schema as a new
/// installation, keep locks, tokens and privileges, and change nothing if it fails. ``ClientUpgradeTests`` has the
/// upgrades that a client makes itself.
///
/// Numbers such as `from` are schema versions. A guard is an open transaction that has called `dlock.guard`
/// (`begin(under:)`), which keeps the lock from the next holder. The doctor is `dlock doctor`.
@Suite struct UpgradeTests {
    @Test(arguments: PostgresKind.forSlowTests, [1, 3, 4, 5, 7])
    func `Concurrent upgrades by an administrator give what the owner would install`(_ kind: PostgresKind, from: Int)
        async throws
    {
        let (old, new) = (try await TestSchema.old(kind, version: from), try await TestSchema.new(kind))
        try await new.install()
        let expected = try await new.catalog()
        #expect(try await old.catalog() != expected)
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<3 { group.addTask { try await old.upgrade(as: "admin") } }
        }
        // Older deployments may keep running their SQL.
        for version in [1, 3, 4, 5, 7] { try await old.connect().run(TestSchema.releasedSQL(version: version)) }
        #expect(try await old.catalog() == expected)
        #expect(try await old.version == PostgresSchema.version)
    }

    @Test func `An upgrade keeps the privileges of a role, which do not allow an upgrade`() async throws {
        let schema = try await TestSchema.old()
        let role = schema.name
        try await schema.sql(
            """
            CREATE ROLE \(role) LOGIN PASSWORD '\(PostgresKind.password)'; GRANT USAGE ON SCHEMA dlock TO \(role);
            GRANT SELECT ON dlock.locks, dlock.meta TO \(role); GRANT EXECUTE ON ROUTINE dlock.run, dlock.step TO \(role);
            GRANT EXECUTE ON FUNCTION dlock.guard(bytea, bigint) TO PUBLIC
            """
        )
        let database = try await schema.connect(as: role)
        let holder = SQLClaim("a", on: database)
        try await holder.acquire()
        await expectError("denied", saying: "owner of the routines") { try await schema.upgrade(as: role) }
        try await database.run(PostgresSchema().sql)
        #expect(try await schema.version == 1, "the printed SQL only warns")
        try await schema.upgrade()
        try await schema.upgrade(as: role)
        #expect(try await database.run("SELECT name FROM dlock.locks") == ["a"])
        #expect(try await holder.release())
        try await schema.withServices(at: schema.url(as: role)) { service, _ in
            let lease = try await service.lock("a").acquire()
            #expect(try await database.begin(under: lease))
            #expect(await lease.release() == .released)
        }
    }

    @Test(arguments: PostgresKind.forSlowTests, [1, 3, 4, 5, 7])
    func `A holder, its open guard and its waiters last through an upgrade`(_ kind: PostgresKind, from: Int)
        async throws
    {
        let schema = try await TestSchema.old(kind, version: from)
        let (database, guarded) = (try await schema.connect(), try await schema.connect())
        let (holder, waiter) = (SQLClaim("a", on: database), SQLClaim("a", on: database))
        let token = try await holder.acquire()
        #expect(try await guarded.begin(guarding: Array("a".utf8), token: token))
        #expect(try await waiter.request() == nil)
        // Stands for the heartbeats of that waiter.
        try await database.run("UPDATE dlock.claims SET expires = expires + 600e6 WHERE NOT held")
        try await schema.upgrade()
        try await schema.withServices { service, _ in
            let newcomer = try await service.lock("a").queue()
            #expect(try await holder.release())
            #expect(try await schema.sql("SELECT state FROM dlock.locks") == ["guarded", "waits", "waits"])
            try await guarded.run("COMMIT")
            let next = try await waiter.acquire()
            #expect(next > token)
            #expect(try await waiter.release())
            let last = try await newcomer.value
            #expect(last.fencingToken.rawValue > next)
            await last.release()
        }
    }

    @Test(arguments: [1, 3, 4, 5, 7])
    func `A guarded counter loses no update during an upgrade through a pooler`(from: Int) async throws {
        let schema = try await TestSchema.old(version: from)
        func waitForCommits() async throws {
            let goal = try await schema.sql("SELECT n + 3 FROM dlock.counter")[0]
            try await waitUntil("commits") {
                try await schema.sql("SELECT n >= \(goal) FROM dlock.counter") == ["t"]
            }
        }
        try await TestPooler.with(schema.server, settings: TestPooler.rotation) { pooler in
            try await GuardedCounter(schema, usesPlainSQL: true).check {
                try await waitForCommits()
                try await schema.upgrade(at: pooler.address)
                try await waitForCommits()
            }
        }
        #expect(try await schema.version == PostgresSchema.version)
    }

    /// The blockers stand for a running lock request, a dump, and a monitoring query.
    @Test(arguments: [
        #"SELECT dlock.step('[{"op":"list"}]', NULL, 0, NULL)"#, "LOCK dlock.clients IN ACCESS SHARE MODE",
        "TABLE dlock.locks",
    ])
    func `A blocked upgrade gives up, and changes nothing`(_ statement: String) async throws {
        let schema = try await TestSchema.old()
        let (before, blocker) = (try await schema.catalog(), try await schema.connect())
        try await blocker.run("BEGIN; \(statement)")
        await expectError("storeFailed", saying: "nothing was changed", "retry") { try await schema.apply() }
        #expect(try await SQLClaim("a", on: schema.connect()).request() != nil)
        #expect(try await schema.catalog() == before)
        try await blocker.run("COMMIT")
        try await schema.upgrade()
    }

    /// Invents a future schema version, whose migration step records the lock timeout under which it runs.
    @Test func `A later step runs once, as the owner and with a short lock timeout`() async throws {
        let schema = try await TestSchema.old()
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
        findings.expect(.ok, "trial")
    }

    /// New tokens must exceed `swept_token`, which is set far ahead of the clock here.
    @Test func `An upgrade keeps the floor of the tokens`() async throws {
        let schema = try await TestSchema.old()
        try await schema.sql("UPDATE dlock.meta SET swept_token = 8e15")
        try await schema.upgrade()
        try await schema.withServices { (service, _) throws in
            #expect(try await service.lock("a").expectFree().number == 8_000_000_000_000_001)
        }
    }

    @Test func `An upgrade repairs an old schema without its row`() async throws {
        let schema = try await TestSchema.old()
        try await schema.sql("TRUNCATE dlock.meta")
        try await schema.upgrade()
        #expect(try await schema.version == PostgresSchema.version)
        try await schema.lockOnce()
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
