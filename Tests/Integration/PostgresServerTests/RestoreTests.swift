import DistributedLocks
import Foundation
import InMemoryLogging
import Logging
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// Restores, copies and `TRUNCATE` can erase the row of a holder that is still working. A waiter that has seen that
/// holder must not get the lock before its lease would have ended, so the waiter's heartbeat puts a placeholder in its
/// place.
///
/// The loss is recognized by the mark of the tables, `dlock.tables()`, which changes when they are truncated or
/// replaced. `dlock.claims` has the holders and waiters, and the doctor is `dlock doctor`.
@Suite struct RestoreTests {
    private static let truncation =
        "TRUNCATE dlock.names, dlock.claims, dlock.notes, dlock.watchers, dlock.mail, dlock.clients, dlock.meta"

    @Test func `A dump without data and grants works, and the doctor warns of its privileges`() async throws {
        try await TestPostgres.with { server in
            let schema = server.schema.withoutGrace
            try await schema.lockOnce()
            try await schema.dump("--schema-only", "--no-acl")()
            let findings = try await StoreKind.postgres.diagnose(schema.url())
            findings.expect(.ok, "trial")
            // The row of `dlock.meta` is back after the restore and after a truncation.
            #expect(try await schema.sql("TABLE dlock.meta; \(Self.truncation); TABLE dlock.meta").count == 2)
            findings.expect(.warning, "privileges", saying: "PUBLIC")
            // Runs the SQL that the remedy advises.
            try await schema.sql(String(findings.remedy("privileges").drop { $0 != "R" }.dropLast()))
            try await StoreKind.postgres.diagnose(schema.url()).expect(.ok, "privileges")
        }
    }

    @Test(arguments: ["restore", truncation, "DROP SCHEMA dlock CASCADE"])
    func `A waiter waits out the lease of a vanished holder, who learns the cause`(_ action: String) async throws {
        try await TestPostgres.with { server in
            let (schema, log) = (server.schema.withoutGrace, InMemoryLogHandler())
            try await schema.install()
            let restore = try await schema.dump()
            let store = try PostgresStore(schema.url(), logger: Logger(label: "test") { _ in log })
            try await closing(all: [LockService(store), LockService(PostgresStore(schema.url()))]) { services in
                let holder = try await services[0].lock("a", options: LockOptions(ttl: longLease)).acquire()
                let waiter = try await services[1].lock("a").queue()
                if action == "restore" {
                    try await restore()
                } else {
                    try await schema.sql("LOCK dlock.clients; " + action)
                }
                try await retryUntil("the waiter's return") {
                    let rows = try await schema.sql(
                        "SELECT state, pid IS NULL, expires > now() + '5 min' FROM dlock.locks"
                    )
                    // The holder without a pid is the placeholder, which has the long lease of the vanished one.
                    return rows == ["holds|t|t", "waits|f|"]
                }
                store.checks.checkAll()
                try await waitUntil("the loss") { holder.loss == .removed }
                await waitForLogMessages()
                #expect(log.entries.count { "\($0.message)".contains("--exclude-schema=dlock") } == 1)
                #expect(try await services[0].forceRelease("a").count == 1)
                try await waiter.turn(after: holder)
            }
        }
    }

    /// The copy has the holder's token, with a lease that has ended since. So only the mark of the tables shows that
    /// this is no ordinary expiry.
    @Test(arguments: PostgresKind.forSlowTests)
    func `A waiter waits out the lease when a copy replaces the database`(_ kind: PostgresKind) async throws {
        try await TestPostgres.with(kind) { server in
            let schema = server.schema.withoutGrace
            try await schema.install()
            let holder = #""name":"a","owner":"\#(OwnerID(from: .system))""#
            try await schema.sql(#"CALL dlock.run('[{"op":"acquire",\#(holder),"ms":1}]')"#)
            let url = schema.url(as: "admin").replacing("/shop?", with: "/template1?")
            let admin = try await SQLConnection(PostgresConfiguration(url: url))
            try await admin.run("CREATE DATABASE copy TEMPLATE shop OWNER app")
            try await schema.sql("UPDATE dlock.claims SET expires = dlock.now() + 500e6")
            try await schema.withServices { first, second in
                let waiter = try await second.lock("a").queue()
                try await admin.run("ALTER DATABASE shop ALLOW_CONNECTIONS false")
                try await admin.run(
                    """
                    SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE datname = 'shop';
                    ALTER DATABASE shop RENAME TO old; ALTER DATABASE copy RENAME TO shop
                    """
                )
                try await schema.waitFor(
                    ["holds|t", "waits|"],
                    from: "SELECT state, expires > now() + '5 min' FROM dlock.locks"
                )
                #expect(try await first.forceRelease("a").count == 1)
                #expect(try await waiter.value.release() == .released)
            }
        }
    }

    /// Plays a waiter that has seen a holder and the mark `tables`, was removed as dead, and returns to a free lock.
    /// Returns "granted" or "queued".
    private func returningWaiter(to schema: TestSchema, tables: String) async throws -> String {
        let waiter = #"{"owner":"\#(OwnerID(from: .system))","ms":30000,"place":1,"tables":\#(tables),"lease":500000}"#
        let heartbeat = #"CALL dlock.run('[{"op":"heartbeat","grace":0,"name":"a","waiters":[\#(waiter)]}]')"#
        try await schema.sql(heartbeat)
        // The waiter's return has begun a short pause in grants, in which other waiters can return. Waits for its end.
        try await schema.waitFor([], from: "SELECT 1 FROM dlock.claims WHERE ttl = 0 AND expires > dlock.now()")
        let answer = try await schema.sql(heartbeat)
        return answer[0].contains("=") ? "granted" : "queued"
    }

    @Test(arguments: [
        ("VACUUM FULL dlock.claims", "granted"), ("CLUSTER dlock.claims USING claims_pkey", "granted"),
        ("TRUNCATE dlock.claims", "queued"),
    ])
    func `Only a loss of the claims makes a returning waiter wait`(_ action: String, _ result: String) async throws {
        let schema = try await TestSchema.new().withoutGrace
        try await schema.install()
        let store = try PostgresStore(schema.url())
        try await closing(LockService(store)) { service in
            try await service.lock("a").expectFree()
            let tables = try #require(store.client.tables)
            try await schema.sql(action)
            #expect(try await returningWaiter(to: schema, tables: "\(tables)") == result)
        }
    }

    @Test func `A restored claim lasts as long as the longest lease that a waiter has seen`() async throws {
        let schema = try await TestSchema.new().withoutGrace
        try await schema.withServices { first, second in
            var readers: [Lease] = []
            for ttl in [100, 500] {
                readers.append(
                    try await first.lock("a", in: .shared, options: LockOptions(ttl: .seconds(ttl))).acquire()
                )
            }
            let waiter = try await second.lock("a").queue()
            try await schema.waitFor(["t"], from: "SELECT expires - since > 15e6 FROM dlock.claims WHERE NOT held")
            try await schema.sql(
                """
                CREATE TEMP TABLE dump AS SELECT * FROM dlock.claims WHERE ttl = 100e6;
                UPDATE dump SET owner = gen_random_uuid(); TRUNCATE dlock.claims; INSERT INTO dlock.claims TABLE dump
                """
            )
            // The second holder is the placeholder for the reader that the dump lacks.
            try await schema.waitFor(
                ["holds|t", "holds|t", "waits|"],
                from: "SELECT state, expires > now() + '5 min' FROM dlock.locks"
            )
            _ = try await first.forceRelease("a")
            try await waiter.turn(after: readers[1])
            for reader in readers { await reader.release() }
        }
    }

    @Test func `A holder still excludes others when only its name was truncated`() async throws {
        let schema = try await TestSchema.new().withoutGrace
        try await schema.withServices { first, second in
            let holder = try await first.lock("a").acquire()
            try await schema.sql("TRUNCATE dlock.names")
            let waiter = try await second.lock("a").queue()
            await holder.release()
            try await waiter.turn(after: holder)
        }
    }

    @Test(arguments: [
        ("ALTER TABLE dlock.notes DROP CONSTRAINT", "notes_pkey"), ("DROP TABLE dlock.", "mail"),
        ("DROP TABLE dlock.", "meta"),
    ])
    func `The doctor names what a restore has left out`(_ command: String, _ object: String) async throws {
        let schema = try await TestSchema.new().withoutGrace
        try await schema.install()
        let all = try await schema.sql(
            "SELECT relname FROM pg_class WHERE relnamespace = 'dlock'::regnamespace AND relkind <> 'c'"
        )
        #expect(Set(all).isSubset(of: SchemaRules.objects))
        try await schema.sql("\(command) \(object)")
        try await StoreKind.postgres.diagnose(schema.url()).expect(.unfit, "schema", saying: "lacks \(object)")
    }
}
