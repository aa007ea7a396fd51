import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// What locks leave in the server, and in a pooler.
@Suite struct CostTests {
    @Test(arguments: [false, true])
    func `A blocked client leaves no server process waiting, and no setting`(isPooled: Bool) async throws {
        let schema = try await TestSchema.new()
        try await schema.install()
        try await TestPooler.with(schema.server, settings: TestPooler.rotation) { pooler in
            let blocker = try await schema.connect()
            try await blocker.run("BEGIN; LOCK dlock.meta")
            let url = schema.url(at: isPooled ? pooler.address : nil)
            let waiting = "SELECT count(*) > 0 FROM pg_locks WHERE relation = 'dlock.meta'::regclass AND NOT granted"
            let client = Task { try await schema.lockOnce(at: url) }
            try await schema.waitFor(["t"], from: waiting)
            client.cancel()
            _ = await client.result
            try await schema.waitFor(["f"], from: waiting)
            try await blocker.run("COMMIT")
            try await schema.lockOnce(at: url)
            let application = try await schema.connect(at: pooler.address)
            for _ in 0..<3 {
                #expect(try await application.run("SHOW statement_timeout; SHOW lock_timeout") == ["0", "0"])
            }
        }
    }

    @Test(arguments: PostgresKind.forSlowTests)
    func `Further clients add nothing to pg_stat_statements`(_ kind: PostgresKind) async throws {
        try await TestPostgres.with(kind, .init(settings: ["shared_preload_libraries = pg_stat_statements"])) {
            server in
            try await server.schema.sql("CREATE EXTENSION pg_stat_statements")
            for _ in 0..<3 { try await server.schema.lockOnce() }
            let entries =
                "SELECT count(*) FROM pg_stat_statements WHERE query ~ 'LISTEN|CALL dlock.run|pg_advisory_lock'"
            #expect(try await server.schema.sql(entries) == ["3"])
            try await server.schema.sql("REVOKE USAGE ON LANGUAGE plpgsql FROM PUBLIC")
            try await server.schema.lockOnce()
        }
    }

    @Test func `A full queue of notifications fails no request`() async throws {
        try await TestPostgres.with(.postgres18, .init(settings: ["max_notify_queue_pages = 64"])) { server in
            try await server.schema.withServices { first, second in
                let (lease, listener) = (try await first.lock("a").acquire(), try await server.schema.connect())
                try await listener.run("LISTEN stuck")
                try await listener.run("BEGIN")
                try await server.schema.sql(
                    "SELECT count(pg_notify('stuck', n || repeat('x', 7000))) FROM generate_series(1, 99) n"
                )
                #expect(try await second.forceRelease("a").count == 1)
                #expect(server.log.ranges(of: "too many notifications").count == 2)
                await lease.release()
                try await listener.run("COMMIT")
            }
        }
    }

    @Test func `Under an old snapshot a long holder does not slow its semaphore`() async throws {
        let schema = try await TestSchema.new()
        try await schema.withServices { service, _ in
            let permit = try service.semaphore("a", permits: 4).permit
            let (holder, dump, database) = (
                try await permit.acquire(), try await schema.connect(), try await schema.connect()
            )
            // The sweep skips its turn while this row is locked.
            try await dump.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM dlock.meta FOR UPDATE")
            try await Task.sleep(for: .milliseconds(100))
            for _ in 0..<100 { try await permit.expectFree() }
            let request = #"[{"op":"acquire","name":"a","owner":"\#(OwnerID(from: .system))","ms":1,"mode":4}]"#
            let rows = try await database.run(
                "SELECT FROM dlock.step('\(request)', 1, 0, 1); SELECT pg_stat_get_xact_tuples_returned('dlock.claims_in_order'::regclass)"
            )
            #expect((1..<20).contains(Int(rows[1]) ?? 0))
            try await dump.run("COMMIT")
            await holder.release()
        }
    }
}
