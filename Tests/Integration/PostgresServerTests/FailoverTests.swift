import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

@Suite struct FailoverTests {
    private static let long = LockOptions(ttl: .seconds(60))

    @Test(arguments: PostgresKind.forSlowTests)
    func `A crash keeps the last grant, and the client repeats the last release`(_ kind: PostgresKind) async throws {
        // Only a commit that waits for the disk gets there in time.
        let settings = ["synchronous_commit = off", "wal_writer_delay = 10s", "wal_writer_flush_after = 1GB"]
        try await TestPostgres.with(kind, .init(settings: settings)) { server in
            try await server.schema.withServices { first, second in
                let leaseEnd = ContinuousClock.now + .seconds(60)
                let released = try await first.lock("released", options: Self.long).acquire()
                let held = try await first.lock("held", options: Self.long).acquire()
                let waiter = try await second.lock("held").queue()
                await released.release()
                try await server.restart()
                #expect(try await second.lock("released").waitForTurn() > released.fencingToken)
                // The lease cannot outlast the wait: the release of a longer one waits for the disk.
                #expect(ContinuousClock.now < leaseEnd, "the lease may have expired instead")
                #expect(try await second.status(of: "held").holders.map(\.token) == [held.fencingToken])
                #expect(await held.release() == .released)
                try await waiter.turn(after: held)
            }
        }
    }

    @Test(arguments: PostgresKind.forSlowTests)
    func `A failover to a synchronous standby keeps holders and waiters`(_ kind: PostgresKind) async throws {
        try await TestPostgres.withPair(kind, isSynchronous: true) { primary, standby, _ in
            await expectError("unreachable", saying: "read-only", "name the primary") {
                try await PostgresStore(standby.schema.url()).list()
            }
            let url = primary.schema.withoutGrace.url(at: "\(standby.address),\(primary.address)")
            try await StoreKind.postgres.diagnose(url).expect(.ok, "failover", saying: "synchronous")
            try await primary.schema.withServices(at: url) { first, second in
                let (lease, waiter) = (
                    try await first.lock("a", options: Self.long).acquire(), try await second.lock("a").queue()
                )
                let mark = try await primary.schema.sql("SELECT dlock.tables()")
                try await primary.crash()
                try await standby.schema.sql("SELECT pg_promote()")
                #expect(try await standby.schema.sql("SELECT dlock.tables()") == mark)
                try await first.waitForConnection()
                #expect(try await standby.schema.connect().begin(under: lease))
                #expect(await lease.release() == .released)
                try await waiter.turn(after: lease)
            }
        }
    }

    @Test func `After a failover that loses a grant the guard refuses its holder, and tokens grow`() async throws {
        try await TestPostgres.withPair(isSynchronous: false) { primary, standby, link in
            let url = primary.schema.withoutGrace.url(at: "\(primary.address),\(standby.address)")
            try await StoreKind.postgres.diagnose(url).expect(.warning, "failover", saying: "asynchronous")
            try await primary.schema.withServices(at: url) { first, second in
                link.end()
                let lease = try await first.lock("a", options: LockOptions(ttl: longLease)).acquire()
                try await primary.crash()
                try await standby.schema.sql("SELECT pg_promote()")
                #expect(try await second.lock("a").waitForTurn() > lease.fencingToken)
                #expect(try await !standby.schema.connect().begin(under: lease))
                try await waitUntil("the loss") { lease.loss == .removed }
            }
        }
    }

    /// The same as after a snapshot or a recovery to a point in time: the files are older, and have the same numbers.
    @Test(arguments: [false, true])
    func `A waiter waits out the lease of a grant that a failover has lost`(afterHeartbeat: Bool) async throws {
        try await TestPostgres.withPair(isSynchronous: false) { primary, standby, link in
            let url = primary.schema.withoutGrace.url(at: "\(primary.address),\(standby.address)")
            try await primary.schema.withServices(at: url) { first, second in
                link.end()
                let lease = try await first.lock("a", options: LockOptions(ttl: longLease)).acquire()
                let waiter = try await second.lock("a").queue()
                if afterHeartbeat {
                    // The second one follows the answer to the first.
                    let twoHeartbeats = "SELECT expires - since > 22e6 FROM dlock.claims WHERE NOT held"
                    try await primary.schema.waitFor(["t"], from: twoHeartbeats)
                }
                try await primary.crash()
                try await standby.schema.sql("SELECT pg_promote()")
                try await standby.schema.waitFor(
                    ["holds|t", "waits|"],
                    from: "SELECT state, expires > now() + '5 min' FROM dlock.locks"
                )
                try await waitUntil("the loss") { lease.loss == .removed }
                #expect(try await first.forceRelease("a").count == 1)
                try await waiter.turn(after: lease)
            }
        }
    }

    @Test func `A grant does not count if its wait for the standby is cancelled`() async throws {
        try await TestPostgres.withPair(isSynchronous: true) { primary, _, link in
            try await primary.schema.withServices(at: primary.schema.url("timeout=60s")) { service, _ in
                let earlier = try await service.lock("a").expectFree()
                link.stall()
                let isGranted = Shared(false)
                let waiter = Task {
                    defer { isGranted.withLock { $0 = true } }
                    return try await service.lock("a", options: Self.long).acquire()
                }
                let cancel =
                    "SELECT query_start, pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
                var attempts: Set<String> = []
                try await waitUntil("retries that wait again") {
                    attempts.formUnion(try await primary.schema.sql(cancel))
                    return attempts.count >= 3
                }
                #expect(!isGranted.withLock { $0 })
                link.flow()
                try await waiter.turn(after: earlier)
            }
        }
    }

    @Test func `Clients leave a former primary that cannot commit, and no server process there`() async throws {
        try await TestPostgres.withPair(isSynchronous: true) { primary, standby, _ in
            let hosts = "\(primary.address),\(standby.address)"
            try await primary.schema.withServices(at: primary.schema.withoutGrace.url(at: hosts)) { first, second in
                for service in [first, second] { try await service.lock("a").expectFree() }
                try await standby.schema.sql("SELECT pg_promote()")
                // As a client of 0.2.0 does, this one keeps the name's advisory lock while it waits for the standby.
                let stuck = try await primary.schema.connect(as: "admin")
                try await stuck.run(#"BEGIN; SELECT dlock.step('[{"op":"note","name":"a"}]', NULL, 0, NULL)"#)
                async let blocked = first.lock("a").waitForTurn()
                async let unconfirmed = second.lock("b").waitForTurn()
                _ = try await (blocked, unconfirmed)
                try await primary.schema.waitFor([], from: "SELECT FROM pg_stat_activity WHERE usename = 'app'")
                try await stuck.run("ROLLBACK")
            }
        }
    }

    @Test func `A server that becomes read-only is left, and used again when it is writable`() async throws {
        try await TestPostgres.with { server in
            try await server.schema.withServices { service, _ in
                try await service.lock("a").expectFree()
                for value in ["on", "off"] {
                    try await server.schema.sql("ALTER SYSTEM SET default_transaction_read_only = \(value)")
                    try await server.schema.sql("SELECT pg_reload_conf()")
                    try await waitUntil("read-only is \(value)") {
                        let error = await LockError.thrown { try await service.lock("a").tryAcquire()?.release() }
                        return value == "on" ? error?.description.contains("name the primary") == true : error == nil
                    }
                }
            }
        }
    }

    @Test func `A full disk refuses grants with a remedy, and loses none`() async throws {
        guard let disk = try SmallDisk(megabytes: 96) else { try skipTest("needs root, to mount a small disk") }
        try await TestPostgres.with(.system, .init(disk: disk)) { server in
            try await server.schema.withServices { first, second in
                var leases = [try await first.lock("first", options: Self.long).acquire()]
                // A new segment of the log has room. Without any, the server would stop as in a crash.
                try await server.schema.sql("SELECT pg_switch_wal(); CREATE TABLE filler ()")
                try disk.fill()
                await expectError("storeFailed", saying: "free disk space", "[code 53100]") {
                    for number in 0..<1_000 {
                        leases.append(try await first.lock("\(number)", options: Self.long).acquire())
                    }
                }
                disk.makeRoom()
                #expect(try await Set(second.list().map(\.name)) == Set(leases.map(\.name)))
                for lease in leases { #expect(await lease.release() == .released) }
                try await second.lock("first").expectFree()
            }
        }
    }
}
