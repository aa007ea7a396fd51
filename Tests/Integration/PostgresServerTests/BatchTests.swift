import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// The stored procedure `dlock.run`, called directly, without a store. It takes a JSON array of requests (a batch), and
/// answers with a line for each, followed by messages for waiters. Batching must change no result.
///
/// Its further arguments are the client's ID, its epoch, and its presence: the key of an advisory lock that shows that
/// the client is connected. A client without a presence polls for its messages. In a request, `ms` is the lease, and
/// `mode` is 0 (exclusive), -1 (shared) or a number of permits. A claim is a holder or a waiter. Times in the tables
/// are microseconds, and rows come back as their columns joined by `|`.
@Suite struct BatchTests {
    private func connect(_ kind: PostgresKind = .system) async throws -> (TestSchema, SQLConnection) {
        let schema = try await TestSchema.new(kind)
        try await schema.install()
        return (schema, try await schema.connect())
    }

    private func request(_ operation: String, _ name: Int, owner: Int = 0, _ more: String = "") -> String {
        #"{"op":"\#(operation)","name":"\#(name)","owner":"\#(OwnerID(high: UInt64(name), low: UInt64(owner)))"\#(more)}"#
    }

    /// Runs a batch as client 1. Returns each answer and message, split into words.
    @discardableResult
    private func run(_ requests: [String], on database: SQLConnection) async throws -> [[Substring]] {
        try await database.run("CALL dlock.run($1, 1, 0, 1)", "[\(requests.joined(separator: ","))]")[0]
            .split(separator: "\n").map { $0.split(separator: " ") }
    }

    @Test(arguments: PostgresKind.allCases)
    func `A batch does what its requests do one by one`(_ kind: PostgresKind) async throws {
        let (whole, single) = (try await connect(kind).1, try await connect(kind).1)
        var random = SeededGenerator(seed: 1)
        let choices =
            [("watch", #","ms":600000"#), ("release", #","ms":60000"#), ("force", "")]
            + [0, 0, -1, 2].map { ("acquire", #","ms":60000,"wait":true,"mode":\#($0)"#) }
            + Array(repeating: ("release", ""), count: 5)
        // Nothing expires, however slow the machine is.
        let state = """
            UPDATE dlock.claims SET expires = dlock.now() + 59e6;
            SELECT owner, held, mode, alone, deferred, ttl, client, watched,
                   CASE WHEN held THEN rank BETWEEN oldest AND token AND coalesce(rank = ANY (tokens), true)
                        ELSE rank >= front END
              FROM dlock.claims JOIN dlock.names USING (name) ORDER BY name, held, rank
            """
        for _ in 0..<60 {
            let requests = (0..<16).map { _ in
                let (operation, more) = choices[Int.random(in: choices.indices, using: &random)]
                return request(
                    operation,
                    .random(in: 0..<24, using: &random),
                    owner: .random(in: 0..<2, using: &random),
                    more
                )
            }
            var expected: [Substring] = []
            for one in requests { expected.append(try await run([one], on: single)[0][0]) }
            try #require(try await run(requests, on: whole).prefix(16).map { $0[0] } == expected)
            let rows = try await whole.run(state)
            try #require(try await rows == single.run(state))
            try #require(rows.allSatisfy { $0.hasSuffix("|t") }, "a name's row leads to all its claims")
        }
    }

    /// The answer `queued` tells how many waiters are ahead. The cap keeps the cost independent of the queue's length.
    @Test func `An arrival counts at most 256 waiters`() async throws {
        let (_, database) = try await connect()
        var counts: [Substring] = []
        for start in stride(from: 0, to: 300, by: 60) {
            let batch = (start..<start + 60).map { request("acquire", 1, owner: $0, #","ms":600000,"wait":true"#) }
            counts += try await run(batch, on: database).filter { $0[0] == "queued" }.map { $0[3] }
            try await database.run("UPDATE dlock.claims SET expires = expires + 600e6")
        }
        #expect(counts.map { Int($0) } == (0..<299).map { min($0, 256) })
    }

    /// `dlock.guard` keeps a lock from the next holder until its transaction ends, even after a release. Tokens follow
    /// the clock, unless the last one is higher, as 8e15 is.
    @Test func `A batch respects guards, and tokens that are ahead of the clock`() async throws {
        let (schema, database) = try await connect()
        let acquires = { (owner: Int) in
            (0..<8).map { request("acquire", $0, owner: owner, #","ms":60000,"wait":true"#) }
        }
        let token = try await run(acquires(0), on: database)[0][1]
        let guarded = try await schema.connect()
        try await guarded.run("BEGIN; SELECT dlock.guard('0', \(token))")
        try await database.run("UPDATE dlock.names SET token = 8e15")
        let releases = try await run((0..<8).map { request("release", $0) }, on: database)
        #expect(releases == Array(repeating: ["released"], count: 8))
        let answers = try await run(acquires(1), on: database)
        #expect(Array(answers.dropFirst()) == Array(repeating: ["granted", "8000000000000001"], count: 7))
        #expect(answers[0][0] == "queued" && (5_000...250_000).contains(Int(answers[0][2]) ?? 0))
        try await guarded.run("COMMIT")
    }

    @Test(arguments: [1, 8])
    func `A commit is synchronous only if a holder relies on it, or it releases a long lease`(_ size: Int) async throws
    {
        let database = try await connect().1
        let (short, long) = (#","ms":60000"#, #","ms":600000"#)
        for (operation, more, expected) in [
            ("acquire", short, "on"), ("status", "", "off"), ("release", "", "off"), ("acquire", short, "on"),
            ("acquire", short, "on"), ("write-note", short + #","note":"a""#, "on"), ("mode", #","mode":-1"#, "on"),
            ("renew", long, "on"), ("release", "", "on"),
        ] {
            let batch = (0..<size).map { request(operation, $0, more) }.joined(separator: ",")
            let rows = try await database.run("SELECT FROM dlock.step('[\(batch)]', 1, 0, 1); SHOW synchronous_commit")
            #expect(rows.last == expected, "\(operation)")
        }
    }

    @Test func `A waiter that polls gets its full lease only when it asks again`() async throws {
        let database = try await connect().1
        let claims = (0..<2).map { request("acquire", 0, owner: $0, #","ms":3600000,"wait":true"#) }
        let minutes = "SELECT held, round((expires - dlock.now()) / 60e6) FROM dlock.claims"
        try await run([claims[0]], on: database)
        try await database.run("CALL dlock.run($1, 2)", "[\(claims[1])]")
        try await run([request("release", 0)], on: database)
        #expect(try await database.run(minutes) == ["t|0"])
        #expect(try await database.run("CALL dlock.run($1, 2)", "[\(claims[1])]")[0].hasPrefix("granted"))
        #expect(try await database.run(minutes) == ["t|60"])
    }

    /// A parked waiter has closed its connection, and keeps its place. Its grant must last for the minute of the
    /// parking, and not only for its lease of 100 ms.
    @Test func `A grant waits for a parked waiter, also beyond its lease`() async throws {
        let database = try await connect().1
        let park = request("park", 0, owner: 1, #","ms":60000"#)
        try await run([request("acquire", 0, #","ms":60000"#)], on: database)
        let waiter = request("acquire", 0, owner: 1, #","ms":100,"wait":true"#)
        try await database.run("CALL dlock.run($1, 2, 0, 2)", "[\(waiter),\(park)]")
        #expect(try await run([request("release", 0), park], on: database) == [["released"], ["refused"]])
        #expect(
            try await database.run("SELECT held, round((expires - dlock.now()) / 60e6) FROM dlock.claims") == ["t|1"]
        )
    }

    /// The message `first` tells a waiter that it now heads the queue. `lease` is the new holder's, in milliseconds.
    @Test(arguments: [(100, ["granted", "first"]), (60_000, ["granted"])])
    func `The next waiter is woken only if a lease can end before its heartbeat`(_ lease: Int, _ expected: [Substring])
        async throws
    {
        let database = try await connect().1
        let claims = (0..<3).map { request("acquire", 0, owner: $0, #","ms":60000,"wait":true"#) }
        try await run(claims, on: database)
        try await database.run(
            "UPDATE dlock.claims SET ttl = \(lease * 1_000) WHERE owner = '\(OwnerID(high: 0, low: 1))'"
        )
        try await database.run("UPDATE dlock.claims SET expires = expires + 30e6")
        #expect(try await run([request("release", 0)], on: database).dropFirst().map { $0[0] } == expected)
    }

    /// The session caches its query plans while the tables are empty. With 1,280 locks in them, a batch must still read
    /// fewer than 500 rows.
    @Test(arguments: PostgresKind.allCases)
    func `Plans that were made for empty tables do not scan full ones`(_ kind: PostgresKind) async throws {
        let (schema, database) = try await connect(kind)
        try await database.run("VACUUM ANALYZE dlock.claims, dlock.names")
        let steps = [
            ("acquire", #","ms":60000"#), ("renew", #","ms":60000"#), ("mode", #","mode":-1"#), ("release", ""),
        ]
        let batches = (steps + steps).map { step in (0..<8).map { request(step.0, $0, step.1) } }
        for batch in batches { try await run(batch, on: database) }
        for start in stride(from: 100, to: 1_380, by: 64) {
            try await run((start..<start + 64).map { request("acquire", $0, #","ms":600000"#) }, on: database)
        }
        // The sweep reads names by design, and skips its turn while this row is locked.
        let other = try await schema.connect()
        try await other.run("BEGIN; SELECT FROM dlock.meta FOR UPDATE")
        let rows =
            "SELECT sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class WHERE relnamespace = 'dlock'::regnamespace"
        for batch in batches {
            let counts = try await database.run(
                "\(rows); SELECT FROM dlock.step('[\(batch.joined(separator: ","))]', 1, 0, 1); \(rows)"
            )
            #expect(try #require(Int(counts[2])) - #require(Int(counts[0])) < 500, "\(batch[0])")
        }
        try await other.run("COMMIT")
    }
}
