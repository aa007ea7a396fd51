import DistributedLocks
import LinuxTestSupport
import NetworkSupport

@testable import PostgresLocks

typealias PostgresScene = ServerScene<TestPostgres>

extension TestPostgres: FaultServer {
    typealias Wire = ProxiedPostgres

    /// Shorter than a lease: no expiry may put things right.
    static var recoveryLimits: (handOver: Duration, cleanup: Duration) { (.seconds(20), .seconds(20)) }

    func remainsOfLocks(below root: String) async throws -> [String] {
        try await TestSchema(server: self, name: root).sql("SELECT owner, held FROM dlock.claims")
    }

    static func isIdle(_ store: PostgresStore) -> Bool { !store.waiters.hasWaiters && store.holders.isEmpty }
}

extension PostgresScene {
    var schema: TestSchema { TestSchema(server: server, name: root) }

    static func withPostgres(timeout: Duration = .seconds(5), _ body: (Self) async throws -> Void) async throws {
        let schema = try await TestSchema.new()
        try await schema.install()
        let other = LockService(try PostgresStore(schema.url()))
        try await run(
            on: schema.server,
            root: schema.name,
            isConnected: true,
            configuration: LockConfiguration(),
            makeStore: { try PostgresStore(schema.url(at: "127.0.0.1:\($0)", "timeout=\(timeout.writtenText)")) },
            other: other,
            body
        )
    }
}
