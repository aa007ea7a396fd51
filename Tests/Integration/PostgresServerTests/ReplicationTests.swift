import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// Locks beside the application's logical replication.
@Suite struct ReplicationTests {
    /// A publisher of all tables, and its subscriber.
    private func withPair(_ kind: PostgresKind, _ body: (TestSchema, TestSchema) async throws -> Void) async throws {
        try await TestPostgres.with(kind, .init(settings: ["wal_level = logical"])) { source in
            // By default, each start of a replication worker can take 5 s. No client of the locks sees that.
            try await TestPostgres.with(kind, .init(settings: ["wal_retrieve_retry_interval = 100ms"])) { target in
                for server in [source, target] {
                    try await server.schema.sql("CREATE TABLE orders (id serial PRIMARY KEY)")
                }
                try await body(source.schema, target.schema)
                #expect(
                    !target.log.contains("duplicate key") && !target.log.contains("target relation"),
                    "\(target.log)"
                )
            }
        }
    }

    private func subscribe(_ target: TestSchema, to source: TestSchema) async throws {
        try await source.sql("CREATE PUBLICATION everything FOR ALL TABLES")
        try await target.sql(
            "CREATE SUBSCRIPTION copy CONNECTION 'postgres://admin@\(source.server.address)/shop' PUBLICATION everything"
        )
        try await expectReplication(source, target)
    }

    private func expectReplication(_ source: TestSchema, _ target: TestSchema) async throws {
        if try await source.exists {
            let claim = SQLClaim("a", on: try await source.connect())
            try await claim.acquire()
            try await claim.release()
            try await source.sql("UPDATE dlock.names SET token = token + 3600e6")
            try await source.sql(#"CALL dlock.run('[{"op":"sweep"}]')"#)
        }
        try await target.waitFor([], from: "SELECT FROM pg_subscription_rel WHERE srsubstate NOT IN ('s', 'r')")
        let order = try await source.sql("INSERT INTO orders DEFAULT VALUES RETURNING id")
        try await target.waitFor(order, from: "SELECT max(id) FROM orders")
    }

    @Test(arguments: PostgresKind.forSlowTests)
    func `The schema is installed only after its subscriber has it`(_ kind: PostgresKind) async throws {
        try await withPair(kind) { source, target in
            try await subscribe(target, to: source)
            await expectError("storeFailed", saying: "everything", "each subscriber") { try await source.lockOnce() }
            await expectError("storeFailed", saying: "--subscribers-ready") { try await source.apply() }
            try await StoreKind.postgres.diagnose(source.url()).expect(.unfit, "publication")
            #expect(try await !source.exists)

            try await target.apply()
            try await source.apply(subscribersAreReady: true)
            try await expectReplication(source, target)
            try await target.sql("ALTER SUBSCRIPTION copy REFRESH PUBLICATION")
            try await expectReplication(source, target)
            try await StoreKind.postgres.diagnose(source.url()).expect(.unseen, "publication")

            await expectError("unreachable", saying: "lock on the publisher") {
                try await PostgresStore(target.url()).list()
            }
            try await target.sql("ALTER SUBSCRIPTION copy DISABLE")
            try await target.lockOnce()
            try await target.sql("REVOKE SELECT ON pg_subscription_rel FROM PUBLIC")
            try await target.lockOnce()
        }
    }

    @Test func `Replication continues through each step of an upgrade`() async throws {
        try await withPair(.system) { source, target in
            for schema in [source, target] { try await schema.installVersion1() }
            try await target.sql("TRUNCATE dlock.meta")
            try await subscribe(target, to: source)
            await expectError("storeFailed", saying: "--subscribers-ready") { try await source.upgrade() }
            await expectError("storeFailed", saying: "--subscribers-ready") { try await source.lockOnce() }
            let before = try await target.catalog()
            await expectError("unreachable", saying: "lock on the publisher") {
                try await PostgresStore(target.url()).list()
            }
            #expect(try await target.catalog() == before, "a client upgrades no subscriber")
            try await StoreKind.postgres.diagnose(target.url()).expect(.unfit, "schema", saying: "the publisher")
            try await source.connect().run(PostgresSchema().sql)
            #expect(try await source.sql("SELECT version FROM dlock.meta") == ["1"])

            try await target.upgrade()
            try await expectReplication(source, target)
            try await source.upgrade(subscribersAreReady: true)
            try await source.lockOnce()
            try await expectReplication(source, target)
            let state = "TABLE dlock.meta"
            try await target.waitFor(source.sql(state), from: state)
        }
    }

    @Test func `A publication of the empty schema stops the installation, too`() async throws {
        let schema = try await TestSchema.new(.postgres18)
        try await schema.sql(
            "CREATE SCHEMA dlock AUTHORIZATION app; CREATE PUBLICATION \(schema.name) FOR TABLES IN SCHEMA dlock"
        )
        await expectError("storeFailed", saying: "[code DL005]") { try await schema.lockOnce() }
    }
}
