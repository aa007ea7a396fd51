import DistributedLocks
import DistributedLocksTesting
import Logging
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// A client uses no older schema. If it runs as the owner of the routines, it upgrades the schema. Otherwise it
/// refuses it, and names `dlock schema --apply`. The role `app` owns the schemas here, and `admin` is a superuser.
@Suite struct ClientUpgradeTests {
    /// What keeps a client from upgrading.
    enum Obstacle: CaseIterable {
        case installNever, grantsOnly, superuser, ownerWithoutCreate, publication
    }

    @Test(arguments: PostgresKind.forSlowTests, [1, 3, 4, 5, 7])
    func `The first requests of the owner give what it would install`(_ kind: PostgresKind, from: Int) async throws {
        let (old, new) = (try await TestSchema.old(kind, version: from), try await TestSchema.new(kind))
        try await new.install()
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<3 { group.addTask { try await old.lockOnce(at: old.patientURL()) } }
        }
        #expect(try await old.catalog() == new.catalog())
        #expect(try await old.version == PostgresSchema.version)
    }

    @Test func `A login of the owning group upgrades, and owns nothing afterwards`() async throws {
        let schema = try await TestSchema.old()
        try await schema.sql("CREATE USER \(schema.name) PASSWORD '\(PostgresKind.password)' IN ROLE app")
        try await schema.lockOnce(at: schema.patientURL(as: schema.name))
        try await schema.sql("DROP ROLE \(schema.name)")
    }

    @Test func `The doctor announces the upgrade, and does not make it`() async throws {
        let schema = try await TestSchema.old(version: 5)
        let findings = try await StoreKind.postgres.diagnose(schema.url())
        findings.expect(.warning, "schema", saying: "upgrades it with its first request")
        findings.expect(.unseen, "trial")
        // A client that has lost the race to install runs the installation on an existing schema.
        try await schema.install()
        #expect(try await schema.version == 5)
    }

    @Test(arguments: Obstacle.allCases)
    func `Other clients refuse the schema, and name the remedy`(_ obstacle: Obstacle) async throws {
        let schema = try await TestSchema.old(version: 5)
        let name = schema.name
        var url = schema.url()
        var cause = "only the role app"
        switch obstacle {
        case .installNever:
            url = schema.url("install=never")
            cause = "install=never"
        case .grantsOnly:
            try await schema.sql(
                """
                CREATE ROLE \(name) LOGIN PASSWORD '\(PostgresKind.password)'; GRANT ALL ON SCHEMA dlock TO \(name);
                GRANT SELECT ON dlock.meta TO \(name); GRANT EXECUTE ON ALL ROUTINES IN SCHEMA dlock TO \(name)
                """
            )
            url = schema.url(as: name)
        case .superuser: url = schema.url(as: "admin")
        case .ownerWithoutCreate: try await schema.sql("REVOKE CREATE ON SCHEMA dlock FROM app")
        case .publication:
            try await schema.sql("CREATE PUBLICATION \(name) FOR TABLE dlock.claims")
            cause = "the publication \(name)"
        }
        let before = try await schema.catalog()
        await expectError("storeFailed", saying: "from version 5", cause, "dlock schema --apply") {
            try await schema.lockOnce(at: url)
        }
        try await schema.withServices(at: url) { service, _ in
            await expectError("storeFailed", saying: cause) { try await service.lock("a").once(in: "slot") { _ in } }
        }
        let findings = try await StoreKind.postgres.diagnose(url)
        findings.expect(.unfit, "schema", saying: "version 5")
        #expect(findings.remedy("schema").contains("dlock schema --apply"))
        #expect(try await schema.catalog() == before)
    }

    @Test func `An upgrade that fails changes nothing, and names its cause`() async throws {
        let schema = try await TestSchema.old()
        try await schema.sql("ALTER TYPE dlock.request OWNER TO admin")
        await expectError("storeFailed", saying: "has failed", "dlock schema --apply", "[code 42501]") {
            try await schema.lockOnce(at: schema.patientURL())
        }
        #expect(try await schema.version == 1)
    }

    @Test func `An older schema that is installed under a connected client is upgraded too`() async throws {
        let schema = try await TestSchema.new()
        try await schema.withServices(at: schema.patientURL()) { service, _ in
            #expect(try await service.list().isEmpty)
            try await schema.installVersion3()
            try await service.lock("a").expectFree()
        }
        #expect(try await schema.version == PostgresSchema.version)
    }

    /// Replication can bring the row of the publisher's older version, which no upgrade would then correct.
    @Test func `The routines decide the version, and not the row of meta`() async throws {
        let schema = try await TestSchema.new()
        try await schema.install()
        try await schema.sql("UPDATE dlock.meta SET version = 5")
        try await schema.lockOnce(at: schema.url("install=never"))
    }

    // MARK: A blocked upgrade

    private static let dumpLock = "LOCK dlock.clients IN ACCESS SHARE MODE"

    /// An older schema, and an open transaction that locks it, by default as `pg_dump` does.
    private func blockedSchema(by statement: String = dumpLock) async throws -> (TestSchema, dump: SQLConnection) {
        let schema = try await TestSchema.old(version: 5)
        let dump = try await schema.connect()
        try await dump.run("BEGIN; \(statement)")
        return (schema, dump)
    }

    @Test func `A try outlasts a short blockage`() async throws {
        let (schema, dump) = try await blockedSchema()
        let clock = ManualClock()
        let store = try PostgresStore(PostgresConfiguration(url: schema.patientURL()), clock: clock.leaseClock)
        try await closing(LockService(store)) { service in
            async let attempt = service.lock("a").withLockIfAvailable { _ in true }
            try await waitUntil("a blocked upgrade") { store.client.connector.gate.lastError != nil }
            try await dump.run("COMMIT")
            await clock.advance(by: .milliseconds(100))
            #expect(try await attempt == true)
        }
    }

    @Test func `A role that may not see the locks of others still upgrades`() async throws {
        try await TestPostgres.with { server in
            try await server.schema.installVersion3()
            try await server.schema.sql("REVOKE SELECT ON pg_locks FROM PUBLIC")
            try await server.schema.lockOnce(at: server.schema.patientURL())
        }
    }

    @Test func `A try fails during a long blockage, and a wait outlasts it`() async throws {
        let (schema, dump) = try await blockedSchema()
        try await schema.withServices(at: schema.patientURL()) { service, _ in
            async let wait = service.lock("a").withLock(timeout: nil) { _ in true }
            await expectError("unreachable", saying: "blocked") {
                try await service.lock("b").withLockIfAvailable { _ in }
            }
            #expect(try await SQLClaim("b", on: schema.connect()).request() != nil, "older clients go on")
            try await dump.run("COMMIT")
            #expect(try await wait)
        }
    }

    /// The client sees the usual blockers, and then sends no script. Of any other one it learns from the script's error.
    @Test(arguments: [
        (dumpLock, "server process"), ("TABLE dlock.locks", "server process"),
        ("LOCK dlock.meta IN ROW EXCLUSIVE MODE", "[code 55P03]"),
    ])
    func `The pauses between attempts double, up to half a minute`(_ statement: String, _ cause: String) async throws {
        let (schema, dump) = try await blockedSchema(by: statement)
        let configuration = try PostgresConfiguration(url: schema.patientURL())
        let platform = try ClientPlatform(for: configuration, .continuous, .system, Logger(label: "upgrade"))
        let upgrade = SchemaUpgrade(configuration, on: platform)
        try await AdminConnection.with(configuration, on: platform) { server in
            for attempt in 0...9 {
                let failure = await #expect(throws: ConnectionFailure.self) { try await upgrade.run(on: server) }
                #expect(failure?.kind == .passing && failure?.reason.contains(cause) == true)
                let longest = min(Duration.milliseconds(100 << attempt), .seconds(30))
                let pause = try #require(failure?.retryAfter)
                #expect(longest / 2 <= pause && pause <= longest)
            }
        }
        try await dump.run("COMMIT")
    }
}
