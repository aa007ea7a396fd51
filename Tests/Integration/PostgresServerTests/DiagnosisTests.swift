import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

@Suite struct DiagnosisTests {
    @Test(arguments: PostgresKind.allCases)
    func `The doctor installs nothing, and tries a lock once the schema is there`(_ kind: PostgresKind) async throws {
        let schema = try await TestSchema.new(kind)
        let before = try await StoreKind.postgres.diagnose(schema.url())
        before.expect(.ok, "schema", saying: "not installed")
        before.expect(.unseen, "trial")
        #expect(try await !schema.exists)
        try await StoreKind.postgres.diagnose(schema.url("install=never")).expect(.unfit, "schema")
        try await schema.install()
        let after = try await StoreKind.postgres.diagnose(schema.url())
        for check in ["trial", "rights", "bloat", "pooler", "timeouts", "failover", "tls"] { after.expect(.ok, check) }
        after.expect(.ok, "schema", saying: "version \(PostgresSchema.version), owned by app")
        #expect(!after.contains { $0.check.name == "pooler-retry" })
        #expect(try await schema.sql("TABLE dlock.locks").isEmpty)
    }

    @Test func `The doctor names the owner of the routines, whose rights requests have`() async throws {
        let schema = try await TestSchema.new()
        try await schema.install()
        try await schema.connect(as: "admin").run("ALTER ROUTINE dlock.step OWNER TO admin")
        try await StoreKind.postgres.diagnose(schema.url()).expect(.ok, "schema", saying: "owned by admin")
    }

    @Test func `The doctor names the maintenance that blocks requests, and the guard that it waits for`() async throws {
        let schema = try await TestSchema.new()
        try await schema.withServices { service, _ in
            let lease = try await service.lock("a", options: LockOptions(ttl: .seconds(600))).acquire()
            let (work, maintenance) = (try await schema.connect(), try await schema.connect())
            #expect(try await work.begin(under: lease))
            let reindex = Task { try await maintenance.run("reindex TABLE dlock.claims") }
            let (blocker, cause) = (try #require(maintenance.handle.process), try #require(work.handle.process))
            try await schema.waitFor(["{\(cause)}"], from: "SELECT pg_blocking_pids(\(blocker))")
            try await StoreKind.postgres.diagnose(schema.url())
                .expect(.unfit, "blockers", saying: "\(blocker) (app, dlock, REINDEX), which waits for \(cause)")
            try await work.run("COMMIT")
            _ = try await reindex.value
            await lease.release()
        }
    }

    @Test func `The doctor names harmful settings`() async throws {
        let settings = ["autovacuum = off", "synchronous_standby_names = '*'", "synchronous_commit = local"]
        try await TestPostgres.with(.system, .init(settings: settings)) { server in
            try await server.schema.install()
            let findings = try await StoreKind.postgres.diagnose(
                server.schema.url("options=-c%20statement_timeout%3D60s")
            )
            findings.expect(.warning, "bloat", saying: "autovacuum is off")
            findings.expect(.warning, "persistence", saying: "fsync")
            findings.expect(.ok, "timeouts", saying: "statement_timeout is")
            findings.expect(.unfit, "failover", saying: "none is connected")
            findings.expect(.unseen, "trial")
        }
    }

    @Test(arguments: ["session", "transaction"])
    func `The doctor finds a pooler and its mode`(_ mode: String) async throws {
        let schema = try await TestSchema.new()
        try await schema.install()
        try await TestPooler.with(schema.server, mode: mode) { pooler in
            let found = try await StoreKind.postgres.diagnose(schema.url(at: pooler.address))
            found.expect(.warning, "pooler", saying: "\(mode) mode")
            found.expect(.ok, "trial")
            found.expect(.unseen, "pooler-retry", saying: "server_login_retry (15 s by default)")
            #expect(found.remedy("pooler-retry").contains("35 s"))
            let longerGrace = schema.url(at: pooler.address, "restart-grace=35s")
            let longer = try await StoreKind.postgres.diagnose(longerGrace, ttl: .seconds(35))
            longer.expect(.ok, "pooler-retry", saying: "server_login_retry")
            let declared = try await StoreKind.postgres.diagnose(schema.url(at: pooler.address, "pooler=session"))
            declared.expect(mode == "session" ? .ok : .unfit, "pooler")
            declared.expect(mode == "session" ? .ok : .unseen, "trial")
        }
    }
}
