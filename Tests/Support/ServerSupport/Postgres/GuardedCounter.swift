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
    private let tally = Shared((commits: 0, refusals: 0, isDone: false))

    init(_ schema: TestSchema) { self.schema = schema }

    /// Counts while the body runs, and until there are enough commits and refusals. Then checks the log.
    func check(during body: () async throws -> Void = {}) async throws {
        try await schema.install()
        try await schema.connect().run(
            "CREATE TABLE dlock.counter AS SELECT 0 n; CREATE TABLE dlock.log (n int, token bigint)"
        )
        try await schema.withServices { first, second in
            try await withThrowingDiscardingTaskGroup { group in
                for service in [first, second, first, second] {
                    group.addTask { await repeating { try await count(service) } }
                }
                group.addTask { await repeating { try await second.forceRelease("counter") } }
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

    private func count(_ service: LockService) async throws {
        let database = try await schema.connect()
        for round in 0..<10 {
            let lease = try await service.lock("counter", options: LockOptions(ttl: .seconds(3))).acquire(
                timeout: .seconds(10)
            )
            try await withCleanup({ await lease.release() }) {
                // Outlasts the 60 ms between forced releases, so that the guard has a lost lock to refuse.
                if round == 5 { try await Task.sleep(for: .milliseconds(100)) }
                guard try await database.begin(under: lease) else { return tally.withLock { $0.refusals += 1 } }
                let next = try await database.run("SELECT n + 1 FROM dlock.counter")[0]
                // Leaves time for a forced release between the read and the write.
                try await Task.sleep(for: .milliseconds(20))
                try await database.run(
                    "UPDATE dlock.counter SET n = \(next); INSERT INTO dlock.log VALUES (\(next), \(lease.fencingToken)); COMMIT"
                )
                tally.withLock { $0.commits += 1 }
            }
        }
    }
}
