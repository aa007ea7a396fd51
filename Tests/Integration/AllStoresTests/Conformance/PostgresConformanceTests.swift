import DistributedLocks
import DistributedLocksTesting
import PostgresLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Runs the conformance suite, the checks that every lock store must pass, on real PostgreSQL servers: without a
/// pooler, and through PgBouncer. A `PostgresKind` is a build of the server; `--soak` tests all of them.
@Suite struct PostgresConformanceTests {
    /// Each check has names of its own, so all share a schema. Installing one takes longer than most checks.
    private static let schemas = Dictionary(
        uniqueKeysWithValues: PostgresKind.allCases.map { ($0, Once<TestSchema>()) }
    )

    /// Without `--soak` this leaves out the system's own server, which the next test covers through PgBouncer.
    @Test(arguments: sized([.postgres18], soak: PostgresKind.allCases), StoreConformance.checks)
    func conforms(_ kind: PostgresKind, _ check: ConformanceCheck) async throws {
        try await withSchema(kind, for: check) { try await run(check, $0, through: $0.server, $1) }
    }

    @Test(arguments: sized([.system], soak: PostgresKind.allCases), StoreConformance.checks)
    func `The PostgreSQL store conforms through PgBouncer in transaction mode`(
        _ kind: PostgresKind,
        _ check: ConformanceCheck
    ) async throws {
        try await withSchema(kind, for: check) { schema, clock in
            try await TestPooler.with(schema.server, settings: TestPooler.rotation) {
                try await run(check, schema, through: $0, clock)
            }
        }
    }

    /// Gives the body the shared schema. The `late.clock` checks set the server's clock back, so each of them gets a
    /// server of its own, with a fake clock.
    private func withSchema(
        _ kind: PostgresKind,
        for check: ConformanceCheck,
        _ body: (TestSchema, FakeClock?) async throws -> Void
    ) async throws {
        guard check.name.hasPrefix("late.clock") else {
            let server = try await TestPostgres.shared(kind)
            let once = try #require(Self.schemas[kind])
            let schema = try await once.value { try await Self.installSchema(on: server) }
            return try await body(schema, nil)
        }
        let clock = try await blocking { try FakeClock() }
        try await TestPostgres.with(kind, .init(clock: clock)) { try await body(Self.installSchema(on: $0), clock) }
    }

    private static func installSchema(on server: TestPostgres) async throws -> TestSchema {
        let schema = server.newSchema()
        try await schema.install()
        return schema
    }

    /// Runs a check through a proxy that lets it delay requests. `entry` is the server, or the pooler in front of it.
    private func run(
        _ check: ConformanceCheck,
        _ schema: TestSchema,
        through entry: some TestServer,
        _ clock: FakeClock?
    )
        async throws
    {
        try await FaultProxy<ProxiedPostgres>.with(entry) { proxy in
            let network = ProxyNetwork(proxy)
            var fixture = StoreFixture {
                let store = try PostgresStore(schema.url(at: "127.0.0.1:\(network.nextPort(entry.port))"))
                // Connects first. Otherwise a check that holds a request back would hold the login.
                try await store.awaitConnection(for: LockName("any"), waitLimit: .unlimited)
                return store
            }
            (fixture.shortTTL, fixture.rounds, fixture.limit) = (.milliseconds(600), 20, waitTimeout)
            fixture.observation = .milliseconds(100)
            fixture.network = network
            fixture.setClockBack = { try #require(clock).setBack(by: $0) }
            try await check.run(on: fixture).cancelTestIfSkipped()
        }
    }
}
