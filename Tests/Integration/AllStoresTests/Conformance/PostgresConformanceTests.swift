import DistributedLocks
import DistributedLocksTesting
import PostgresLocks
import TestSupport
import Testing

@testable import ServerSupport

@Suite struct PostgresConformanceTests {
    @Test(arguments: PostgresKind.allCases, StoreConformance.checks)
    func conforms(_ kind: PostgresKind, _ check: ConformanceCheck) async throws {
        try await withServer(kind, for: check) { try await run(check, $0.newSchema(), through: $0, $1) }
    }

    @Test(arguments: sized([.system], soak: PostgresKind.allCases), StoreConformance.checks)
    func `conforms through PgBouncer in transaction mode`(_ kind: PostgresKind, _ check: ConformanceCheck) async throws
    {
        try await withServer(kind, for: check) { server, clock in
            try await TestPooler.with(server) { try await run(check, server.newSchema(), through: $0, clock) }
        }
    }

    private func withServer(
        _ kind: PostgresKind,
        for check: ConformanceCheck,
        _ body: (TestPostgres, FakeClock?) async throws -> Void
    ) async throws {
        guard check.name.hasPrefix("late.clock") else { return try await body(.shared(kind), nil) }
        let clock = try await blocking { try FakeClock() }
        try await TestPostgres.with(kind, .init(clock: clock)) { try await body($0, clock) }
    }

    private func run(
        _ check: ConformanceCheck,
        _ schema: TestSchema,
        through entry: some TestServer,
        _ clock: FakeClock?
    )
        async throws
    {
        try await schema.install()
        try await FaultProxy<ProxiedPostgres>.with(entry) { proxy in
            let network = ProxyNetwork(proxy)
            var fixture = StoreFixture {
                let store = try PostgresStore(schema.url(at: "127.0.0.1:\(network.nextPort(entry.port))"))
                // Otherwise a check that holds a request back would hold the login.
                try await store.awaitConnection(for: LockName("any"), waitLimit: .unlimited)
                return store
            }
            (fixture.shortTTL, fixture.rounds, fixture.limit) = (.milliseconds(600), 20, .seconds(120))
            fixture.observation = .milliseconds(100)
            fixture.network = network
            fixture.setClockBack = { try #require(clock).setBack(by: $0) }
            try await check.run(on: fixture).cancelTestIfSkipped()
        }
    }
}
