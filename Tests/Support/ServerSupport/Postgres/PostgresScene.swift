import DistributedLocks
import PostgresLocks
import TestSupport

typealias PostgresScene = ServerScene<PostgresUnderTest>

extension PostgresScene {
    var schema: TestSchema { target.schema }

    static func withPostgres(timeout: Duration = .seconds(5), _ body: (Self) async throws -> Void) async throws {
        let schema = try await TestSchema.new()
        try await schema.install()
        let configuration = ClientOptions(lease: longLease).configuration
        let other = LockService(try PostgresStore(schema.url()), configuration: configuration)
        try await run(
            on: PostgresUnderTest(schema: schema),
            isConnected: true,
            configuration: configuration,
            makeStore: { try PostgresStore(schema.url(at: "127.0.0.1:\($0)", "timeout=\(timeout.writtenText)")) },
            other: other,
            body
        )
    }
}
