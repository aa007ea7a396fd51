import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// The SQL function `dlock.guard`, which ties a transaction of the application to a held lock. It fails unless the lock
/// is held with the given token. Once it has passed, nobody else gets the lock until the transaction ends, even after a
/// release or a loss, so the transaction cannot commit under the next holder.
///
/// `begin(under:)` begins a transaction, calls the guard, and returns whether that passed. `queue()` starts a waiter
/// and returns once it has queued; `turn(after:)` expects its grant with a higher token, and releases the lock.
@Suite struct GuardTests {
    @Test(arguments: PostgresKind.allCases, ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"])
    func `A guard keeps its name, while renewals and other names continue`(_ kind: PostgresKind, _ isolation: String)
        async throws
    {
        let schema = try await TestSchema.new(kind)
        try await schema.withServices { first, second in
            let (lease, database) = (try await first.lock("a").acquire(), try await schema.connect())
            #expect(try await database.begin(under: lease, isolation: isolation))
            let renewal = #"[{"op":"renew","name":"a","owner":"\#(lease.owner)","ms":30000}]"#
            #expect(try await schema.sql("CALL dlock.run('\(renewal)')") == ["held"])
            let waiter = try await second.lock("a").queue()
            #expect(try await second.forceRelease("a").count == 1)
            try await waitUntil("the loss") { lease.loss != nil }
            try await first.lock("b").expectFree()
            #expect(
                try await schema.sql("SELECT state, cardinality(guarded_by) FROM dlock.locks") == [
                    "guarded|1", "waits|",
                ]
            )
            #expect(try await second.status(of: "a").holders.map(\.token) == [lease.fencingToken])
            let process = try #require(database.handle.process)
            #expect(try await second.status(of: "a").holders.map(\.holder.guardedBy) == [process])
            await expectError("busy", saying: "server process \(process)") { try await second.forceRelease("a") }
            #expect(try await !schema.connect().begin(under: lease))
            try await database.run("COMMIT")
            try await waiter.turn(after: lease)
            #expect(try await !database.begin(under: lease, isolation: isolation))
        }
    }

    @Test(arguments: [false, true])
    func `A reader joins only after the commit of a writer that has released or downgraded`(releases: Bool) async throws
    {
        let schema = try await TestSchema.new()
        try await schema.withServices { first, second in
            let (lease, database) = (try await first.readWriteLock("a").write.acquire(), try await schema.connect())
            #expect(try await database.begin(under: lease))
            if releases { #expect(await lease.release() == .released) } else { try await lease.downgrade() }
            #expect(try await second.readWriteLock("a").read.tryAcquire() == nil)
            try await database.run("COMMIT")
            try await second.readWriteLock("a").read.expectFree()
            await lease.release()
        }
    }

    @Test func `A guarded transaction that stays idle for a lease is rolled back`() async throws {
        let schema = try await TestSchema.new()
        try await schema.withServices { first, second in
            let database = try await schema.connect()
            let lease = try await first.lock("a", options: LockOptions(ttl: .seconds(4))).acquire()
            #expect(try await database.begin(under: lease))
            await lease.release()
            await (try await second.lock("a").acquire(timeout: waitTimeout)).release()
            await #expect(throws: RequestFailure.self) { try await database.run("COMMIT") }
        }
    }

    /// Each case is a lock name, and its text in the view `dlock.locks`. The client adds `tokenOffset` to the server's
    /// tokens, so the guard's arguments must leave it out.
    @Test(arguments: [
        ([0xFF, 0, 1], #"\xff0001"#), (Array("a\u{1B}[2J".utf8), #"\x611b5b324a"#),
        (Array(#"ä'"); --\x"#.utf8), #"ä'"); --\x"#),
    ])
    func `A lease has the arguments for any name and offset, and the view shows the name`(
        _ name: [UInt8],
        _ shown: String
    )
        async throws
    {
        let schema = try await TestSchema.new()
        var configuration = LockConfiguration()
        configuration.tokenOffset = 1 << 60
        try await closing(LockService(try PostgresStore(schema.url()), configuration: configuration)) { service in
            let lease = try await service.lock(LockName(bytes: name)).acquire()
            #expect(try await schema.connect().begin(under: lease))
            #expect(
                try await schema.sql("SELECT name, token + \(1 << 60) FROM dlock.locks") == [
                    "\(shown)|\(lease.fencingToken)"
                ]
            )
            await lease.release()
        }
    }

    @Test(arguments: ["'b', TOKEN", "'a', TOKEN + 1", "'a', NULL", "NULL, TOKEN"])
    func `A guard refuses a wrong or missing name or token`(_ arguments: String) async throws {
        let schema = try await TestSchema.new()
        try await schema.withServices { service, _ in
            let error = try await service.lock("a").withLock { lease in
                await #expect(throws: PostgresError.self) {
                    try await schema.sql(
                        "SELECT dlock.guard(\(arguments.replacing("TOKEN", with: "\(lease.fencingToken)")))"
                    )
                }
            }
            #expect(error?.code == "DL001")
        }
    }

    @Test func `A counter loses no update under forced releases`() async throws {
        try await GuardedCounter(.new()).check()
    }
}
