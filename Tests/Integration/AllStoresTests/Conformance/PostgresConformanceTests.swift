import DistributedLocks
import DistributedLocksTesting
import PostgresLocks
import TestSupport
import Testing

@testable import ServerSupport

@Suite struct PostgresConformanceTests {
    /// Each check has names of its own, so all share a schema. Installing one takes longer than most checks.
    private static let schemas = Dictionary(
        uniqueKeysWithValues: PostgresKind.allCases.map { ($0, Once<TestSchema>()) }
    )

    /// The server of the system runs behind PgBouncer, below.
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
                // Otherwise a check that holds a request back would hold the login.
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
