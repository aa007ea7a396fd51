import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// The store's SQL must resolve no name through a search path that another role controls. Otherwise that role could
/// have its own code run with the privileges of the schema's owner. The store must not change the application's path
/// either.
///
/// Shadows are objects named like the built-in ones that the SQL uses; each writes to the server's log when it runs.
/// `diagnose` runs `dlock doctor`, whose "trial" takes real locks.
@Suite struct SearchPathTests {
    /// The role `app` owns the database, so it controls `public` and every session's path. The superuser owns the
    /// locks.
    @Test(arguments: PostgresKind.allCases)
    func `Objects that another role puts on the search path never run in place of the real ones`(_ kind: PostgresKind)
        async throws
    {
        try await TestPostgres.with(kind) { server in
            let oldSchemas = [server.newSchema(), server.newSchema()]
            try await oldSchemas[0].installVersion1(as: "admin")
            try await oldSchemas[1].installVersion3(as: "admin")

            let shadows = try Shadows()
            let intruder = try await server.schema.connect()
            try await intruder.run(shadows.sql(in: "public"))
            try await intruder.run(shadows.sql(in: "pg_temp"))
            try await intruder.run("ALTER DATABASE shop SET search_path = public, pg_catalog")
            try await intruder.run("SET search_path = pg_temp, public, pg_catalog")

            for schema in oldSchemas {
                let findings = try await StoreKind.postgres.diagnose(schema.url(as: "admin"))
                findings.expect(.warning, "schema")
            }
            try await oldSchemas[0].lockOnce(at: oldSchemas[0].patientURL(as: "admin"))
            let printed = server.newSchema()
            try await printed.sql(PostgresSchema().sql)
            let automatic = server.newSchema()
            try await automatic.lockOnce(at: automatic.patientURL(as: "admin"))
            for schema in oldSchemas + [server.schema] { try await schema.upgrade(as: "admin") }

            for schema in oldSchemas + [server.schema] {
                try await schema.sql(
                    """
                    GRANT USAGE ON SCHEMA dlock TO app; GRANT EXECUTE ON ALL ROUTINES IN SCHEMA dlock TO app;
                    GRANT SELECT ON dlock.locks, dlock.meta TO app
                    """
                )
                try await callEverything(in: schema, on: intruder)
            }
            try await callEverything(in: server.schema, on: server.schema.connect(as: "admin"))
            try await administer(server.schema)

            let reports = server.log.split(separator: "\n").filter { $0.contains(Shadows.report) }
            #expect(reports.isEmpty, "\(reports.prefix(10))")
            try await intruder.run("SELECT 1 + 1")
            #expect(server.log.contains("\(Shadows.report) as app: +"), "the shadows are in effect")
            try await expectOwnPaths(server.schema, shadows)
        }
    }

    /// Has each routine compiled, calls it, and then takes a lock away from another client.
    private func callEverything(in schema: TestSchema, on session: SQLConnection) async throws {
        for statement in try await validations(in: schema) { try await session.run(statement) }
        let calls = try await schema.sql(
            Statement.safePath + """
                SELECT format('SELECT dlock.%I(%s)', proname, array_to_string(ARRAY(
                           SELECT format('NULL::%s.%I', typnamespace::regnamespace, typname)
                             FROM unnest(proargtypes) WITH ORDINALITY a JOIN pg_type ON oid = a.a
                            ORDER BY ordinality), ', '))
                  FROM pg_proc WHERE pronamespace = 'dlock'::regnamespace
                """
        )
        #expect(calls.count > 30)
        // Most of them refuse these arguments, or this role.
        for call in calls { _ = try? await session.run(call) }

        let acquire = #"[{"op":"acquire","name":"a","owner":"\#(OwnerID(from: .system))","ms":60000}]"#
        let granted = try await session.run("CALL \(schema.name).run('\(acquire)', 1, 0, 1)")
        let token = try #require(granted.first?.split(separator: " ").last)
        try await session.run("SELECT \(schema.name).guard('a', \(token))")
        #expect(try await session.run("SELECT name, token FROM \(schema.name).locks") == ["a|\(token)"])
        try await session.run(#"CALL \#(schema.name).run('[{"op":"list"},{"op":"force","name":"a"}]')"#)
    }

    /// Statements that have the server compile each routine of the schema, without calling it.
    private func validations(in schema: TestSchema) async throws -> [String] {
        try await schema.sql(
            Statement.safePath + """
                SELECT format('SELECT pg_catalog.%s(%s)', lanvalidator::regproc, p.oid)
                  FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE pronamespace = 'dlock'::regnamespace
                """
        )
    }

    /// Does as the superuser what the store does besides calling routines: applying the schema, diagnosing and locking.
    private func administer(_ schema: TestSchema) async throws {
        try await schema.apply(as: "admin")
        try await StoreKind.postgres.diagnose(schema.url(as: "admin")).expect(.ok, "trial")
        try await schema.withServices(at: schema.url(as: "admin")) { first, second in
            let lease = try await first.lock("a").acquire()
            let waiter = try await second.lock("a").queue()
            #expect(try await first.list().map(\.waiters.count) == [1])
            await lease.release()
            try await waiter.turn(after: lease)
        }
        try await TestPooler.with(schema.server, settings: TestPooler.rotation) { pooler in
            try await StoreKind.postgres.diagnose(schema.url(at: pooler.address)).expect(.ok, "trial")
        }
        try await schema.sql("TRUNCATE dlock.claims, dlock.meta")
    }

    /// Checks how names are bound in the lines that no call has reached.
    private func expectOwnPaths(_ schema: TestSchema, _ shadows: Shadows) async throws {
        // Creates a shell type (a name without a definition) for each built-in type. No variable can have such a type,
        // so a routine fails to compile if it finds one through the path.
        try await schema.sql(
            Statement.safePath + """
                CREATE SCHEMA shells;
                DO $$ DECLARE t name; BEGIN
                    FOR t IN SELECT DISTINCT typname FROM pg_type WHERE typname = ANY (\(shadows.names))
                                AND typnamespace = 'pg_catalog'::regnamespace LOOP
                        EXECUTE format('CREATE TYPE shells.%I', t);
                    END LOOP;
                END $$
                """
        )
        let session = try await schema.connect(as: "admin")
        try await session.run("SET search_path = shells, pg_catalog")
        for statement in try await validations(in: schema) where statement.contains("plpgsql") {
            try await session.run(statement)
        }

        // A SQL function with a text body resolves its names at each call. A copy with `BEGIN ATOMIC` resolves them at
        // its creation, and `pg_depend` then shows to what.
        let unbound = """
            FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_language l ON l.oid = prolang
            WHERE pronamespace = 'dlock'::pg_catalog.regnamespace AND prosqlbody IS NULL
              AND 'search_path=pg_catalog, pg_temp' <> ALL (coalesce(proconfig, '{}'))
            """
        // While the shell types hide the built-in ones, the server prints those with their schema.
        let copies = try await session.run(
            """
            SELECT format('CREATE FUNCTION dlock.copy_%s(%s) RETURNS %s BEGIN ATOMIC %s; END', p.oid,
                          pg_get_function_arguments(p.oid), pg_get_function_result(p.oid), prosrc)
            \(unbound) AND lanname = 'sql'
            """
        )
        try await session.run("SET search_path = public, pg_catalog")
        for copy in copies { try await session.run(copy) }
        #expect(try await foreignObjects(of: schema) == [])
        #expect(try await schema.sql(Statement.safePath + "SELECT proname \(unbound) AND lanname <> 'sql'") == ["run"])
    }

    /// What the objects of a schema are bound to, outside of it and of `pg_catalog`.
    private func foreignObjects(of schema: TestSchema) async throws -> [String] {
        try await schema.sql(
            Statement.safePath + """
                SELECT DISTINCT used.identity
                  FROM pg_depend, pg_identify_object(classid, objid, 0) ours,
                       pg_identify_object(refclassid, refobjid, 0) used
                 WHERE classid <> 0 -- PostgreSQL 14 has such a row for each built-in object
                   AND ours.identity ~ '(^| )\(schema.name)[.]' AND used.schema NOT IN ('dlock', 'pg_catalog')
                """
        )
    }

    @Test(arguments: [1, 3], ["timestamptz", "timestamp"])
    func `An upgrade repairs a view that is bound to another function`(version: Int, type: String) async throws {
        let schema = try await TestSchema.new()
        let helpers = schema.name + "_helpers"
        let database = try await schema.connect()
        try await database.run(
            """
            CREATE SCHEMA \(helpers); SET search_path = \(helpers);
            CREATE FUNCTION to_timestamp(numeric) RETURNS \(type) RETURN '1970-01-02'::\(type)
            """
        )
        try await database.run(TestSchema.releasedSQL(version: version))
        try await database.run("GRANT SELECT ON dlock.locks TO PUBLIC, pg_monitor")
        let grants = "SELECT unnest(relacl)::text FROM pg_class WHERE oid = 'dlock.locks'::regclass ORDER BY 1"
        let granted = try await database.run(grants)
        try await SQLClaim("a", on: database).acquire()
        let isRecent = "SELECT since > '2020-01-01' FROM dlock.locks"
        #expect(try await database.run(isRecent) == ["f"])
        #expect(try await foreignObjects(of: schema) == ["\(helpers).to_timestamp(numeric)"])
        try await schema.upgrade(as: "admin")
        #expect(try await database.run(isRecent) == ["t"])
        #expect(try await foreignObjects(of: schema) == [])
        #expect(try await database.run(grants) == granted)
    }

    @Test func `The installation and the guard keep the path of their transaction`() async throws {
        let schema = try await TestSchema.new()
        let database = try await schema.connect()
        try await database.run("SET search_path = mine; BEGIN; SET LOCAL search_path = ours, public")
        try await database.run(PostgresSchema().sql)
        #expect(try await database.run("SHOW search_path; COMMIT; SHOW search_path") == ["ours, public", "mine"])
        try await schema.withServices { service, _ in
            let lease = try await service.lock("a").acquire()
            #expect(try await database.begin(under: lease))
            #expect(try await database.run("SHOW search_path; COMMIT") == ["mine"])
            try await database.run(#"CALL dlock.run('[{"op":"force","name":"a"}]')"#)
            #expect(try await database.run("SHOW search_path") == ["mine"])
            await lease.release()
        }
    }

    @Test func `A pooler passes no search path to the application`() async throws {
        let schema = try await TestSchema.new()
        try await schema.installVersion3()
        let usual = try await schema.sql("SHOW search_path")
        // The application gets the server process that the client has used.
        try await TestPooler.with(schema.server, settings: ["default_pool_size = 1"]) { pooler in
            let url = schema.patientURL(at: pooler.address)
            // The client upgrades the schema first.
            try await schema.lockOnce(at: url)
            // With the wrong mode in the URL, the client also listens.
            try await schema.lockOnce(at: schema.url(at: pooler.address, "pooler=session"))
            try await schema.apply(at: pooler.address)
            try await StoreKind.postgres.diagnose(url).expect(.ok, "trial")
            #expect(try await schema.connect(at: pooler.address).run("SHOW search_path") == usual)
        }
    }
}
