import DistributedLocks
import PostgresLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Many processes contend for locks on a real PostgreSQL server, some through the pooler PgBouncer, while random faults
/// hit them, their connections and the servers. See also `scripts/chaos`.
///
/// `ChaosRun` checks the recorded history against the library's promises, such as mutual exclusion, and that no lock
/// remains. Meanwhile `GuardedCounter` increments a counter under the lock `counter`. Only the SQL guard protects it,
/// which fails a transaction whose lock is lost.
@Suite(.serialized) struct PostgresChaosTests {
    @Test(arguments: sized([.system], soak: PostgresKind.allCases))
    func `No promise breaks under chaos on a PostgreSQL server and its pooler`(_ kind: PostgresKind) async throws {
        let options = ChaosOptions()
        try await TestPostgres.with(kind) { server in
            let schema = server.schema
            // As the manual advises. By default, each crash would idle the pooler's clients for most of a short run.
            let settings = TestPooler.rotation + ["server_login_retry = 1"]
            try await TestPooler.with(server, settings: settings) { pooler in
                try await closing(LockService(try PostgresStore(schema.url()))) { service in
                    try await GuardedCounter(schema).check {
                        try await ChaosRun.run(
                            ProxiedPostgres.self,
                            ports: [server.port, pooler.port],
                            options,
                            url: { schema.url(at: $0, "timeout=1s") },
                            faults: Self.faults(server, pooler, service, names: options.allNames),
                            peers: [],
                            remains: {
                                try await schema.sql("SELECT name, state FROM dlock.locks WHERE name <> 'counter'")
                            }
                        ).check()
                    }
                }
            }
        }
    }

    /// The faults of the servers. With `loss: .everything`, grants from before the fault's end are exempt from the
    /// check.
    private static func faults(_ server: TestPostgres, _ pooler: TestPooler, _ service: LockService, names: [String])
        -> [ChaosFault]
    {
        [
            ChaosFault("the server crashed, and started again", begin: server.crash, end: server.restart),
            ChaosFault("the pooler stopped", begin: pooler.pause, end: pooler.resume),
            ChaosFault("all server processes terminated") { _ in
                try await server.schema.sql(
                    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app'"
                )
            },
            ChaosFault("a table locked") { duration in
                try await server.schema.sql(
                    "BEGIN; LOCK dlock.claims; SELECT pg_sleep(\(duration / .seconds(1))); COMMIT"
                )
            },
            ChaosFault("the claims rewritten by VACUUM FULL") { _ in
                try await server.schema.sql("VACUUM FULL dlock.claims")
            },
            ChaosFault("locks taken by force", loss: .everything) { _ in
                for name in names { _ = try? await service.forceRelease(name) }
            },
        ]
    }
}
