import DistributedLocks
import PostgresLocks
import TestSupport
import Testing

/// A stress test of the SQL function `dlock.guard`, which fails a transaction whose lock is lost, and otherwise keeps
/// the lock from the next holder until the transaction ends.
///
/// Workers read a counter and write it back, under a lock that is released by force all the time. They never check
/// their leases, so only the guard protects the counter. No update may be lost, and the tokens that the commits log
/// must increase. A refusal is a transaction that the guard has failed.
struct GuardedCounter: Sendable {
    let schema: TestSchema
    /// Whether the workers lock with ``SQLClaim``s, and so leave an older schema as it is.
    let usesPlainSQL: Bool
    private let tally = Shared((commits: 0, refusals: 0, isDone: false))
    private static let name = "counter"
    private static let ttl = Duration.seconds(3)

    init(_ schema: TestSchema, usesPlainSQL: Bool = false) {
        self.schema = schema
        self.usesPlainSQL = usesPlainSQL
    }

    /// Counts while the body runs, and until there are enough commits and refusals. Then checks the log.
    func check(during body: () async throws -> Void = {}) async throws {
        try await schema.install()
        try await schema.connect().run(
            "CREATE TABLE dlock.counter AS SELECT 0 n; CREATE TABLE dlock.log (n int, token bigint)"
        )
        let rival = SQLClaim(Self.name, on: try await schema.connect())
        try await schema.withServices { first, second in
            try await withThrowingDiscardingTaskGroup { group in
                for service in [first, second, first, second] {
                    group.addTask { await repeating { try await count(service) } }
                }
                group.addTask {
                    await repeating {
                        if usesPlainSQL {
                            try await rival.force()
                        } else {
                            _ = try await second.forceRelease(Self.name)
                        }
                    }
                }
                defer { tally.withLock { $0.isDone = true } }
                try await body()
                try await waitUntil("commits and refusals") {
                    tally.withLock { $0.commits >= 40 && $0.refusals >= 3 }
                }
            }
        }
        let (commits, refusals, _) = tally.withLock { $0 }
        print("counter: \(commits) commits, \(refusals) refusals")
        let found = try await schema.sql(
            """
            SELECT count(*) - (TABLE dlock.counter), count(*) FILTER (WHERE token <= former), count(*) >= \(commits)
              FROM (SELECT token, lag(token) OVER (ORDER BY n) AS former FROM dlock.log) x
            """
        )
        #expect(found == ["0|0|t"], "lost updates | tokens out of order | every commit is there")
    }

    private func repeating<Value>(_ step: () async throws -> Value) async {
        while !tally.withLock({ $0.isDone }) {
            _ = try? await step()
            try? await Task.sleep(for: .milliseconds(60))
        }
    }

    private func withToken(from service: LockService, or database: SQLConnection, _ body: (Int64) async throws -> Void)
        async throws
    {
        if usesPlainSQL {
            let claim = SQLClaim(Self.name, on: database)
            try await withCleanup({ _ = try? await claim.release() }) { try await body(claim.acquire(ttl: Self.ttl)) }
        } else {
            let lock = try service.lock(Self.name, options: LockOptions(ttl: Self.ttl))
            let lease = try await lock.acquire(timeout: .seconds(10))
            try await withCleanup({ await lease.release() }) { try await body(lease.postgresGuard.token) }
        }
    }

    private func count(_ service: LockService) async throws {
        let database = try await schema.connect()
        for round in 0..<10 {
            try await withToken(from: service, or: database) { token in
                // Outlasts the 60 ms between forced releases, so that the guard has a lost lock to refuse.
                if round == 5 { try await Task.sleep(for: .milliseconds(100)) }
                guard try await database.begin(guarding: Array(Self.name.utf8), token: token) else {
                    return tally.withLock { $0.refusals += 1 }
                }
                let next = try await database.run("SELECT n + 1 FROM dlock.counter")[0]
                // Leaves time for a forced release between the read and the write.
                try await Task.sleep(for: .milliseconds(20))
                try await database.run(
                    "UPDATE dlock.counter SET n = \(next); INSERT INTO dlock.log VALUES (\(next), \(token)); COMMIT"
                )
                tally.withLock { $0.commits += 1 }
            }
        }
    }
}
