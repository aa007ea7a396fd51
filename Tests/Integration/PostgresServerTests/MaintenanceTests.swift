import DistributedLocks
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// The steps of docs/operating/maintenance.md, under load. PgBouncer has its stock settings.
@Suite struct MaintenanceTests {
    private static let poolModes = ["transaction", "session"]

    @Test func `A restart loses no lock`() async throws {
        try await TestPostgres.with { server in
            try await MaintenanceLoad(at: server.schema.url()).check {
                try await server.shutDown()
                try await server.restart()
            }
        }
    }

    @Test func `A switchover to an asynchronous standby loses no lock`() async throws {
        try await TestPostgres.withPair(isSynchronous: false) { primary, standby, _ in
            try await MaintenanceLoad(at: primary.schema.url(at: "\(primary.address),\(standby.address)")).check {
                try await primary.shutDown()
                try await standby.schema.sql("SELECT pg_promote()")
            }
        }
    }

    @Test(arguments: poolModes)
    func `A restart behind a paused PgBouncer loses no lock, and causes no failed login`(mode: String) async throws {
        try await TestPostgres.with { server in
            try await TestPooler.with(server, mode: mode) { pooler in
                try await MaintenanceLoad(at: server.schema.url(at: pooler.address, "pooler=\(mode)")).check {
                    try await pooler.pauseDatabase()
                    try await server.shutDown()
                    try await waitForWaitingClient(of: pooler)
                    try await server.restart()
                    try await pooler.console("RESUME shop")
                }
                #expect(!pooler.hasFailedLogin, "\(pooler.log)")
            }
        }
    }

    @Test(arguments: poolModes)
    func `A switchover behind a paused PgBouncer loses no lock, and causes no failed login`(mode: String) async throws {
        try await TestPostgres.withPair(isSynchronous: false) { primary, standby, _ in
            try await TestPooler.with(primary, mode: mode) { pooler in
                try await MaintenanceLoad(at: primary.schema.url(at: pooler.address, "pooler=\(mode)")).check {
                    try await pooler.pauseDatabase()
                    try await primary.shutDown()
                    try await waitForWaitingClient(of: pooler)
                    try await standby.schema.sql("SELECT pg_promote()")
                    try pooler.configure(for: standby)
                    try await pooler.console("RELOAD")
                    try await pooler.console("RESUME shop")
                }
                #expect(!pooler.hasFailedLogin, "\(pooler.log)")
            }
        }
    }

    @Test(arguments: poolModes)
    func `A restart of PgBouncer loses no lock`(mode: String) async throws {
        let schema = try await TestSchema.new()
        try await TestPooler.with(schema.server, mode: mode) { pooler in
            try await MaintenanceLoad(at: schema.url(at: pooler.address, "pooler=\(mode)")).check(pooler.restart)
        }
    }

    @Test func `Without a pause, a login of PgBouncer fails, and it waits as long as the doctor says`() async throws {
        try await TestPostgres.with { server in
            try await TestPooler.with(server) { pooler in
                let seconds = LoginRetryRule.defaultPause.components.seconds
                #expect(try await pooler.console("SHOW CONFIG").contains("server_login_retry\nvalue|\(seconds)\n"))
                try await server.schema.withServices(at: server.schema.url(at: pooler.address)) { service, _ in
                    try await service.waitForConnection()
                    try await server.shutDown()
                    let request = Task { try await service.waitForConnection() }
                    defer { request.cancel() }
                    try await waitUntil("a failed login", details: { pooler.log }) { pooler.hasFailedLogin }
                }
            }
        }
    }

    /// Without the pause, such a client makes the pooler log in to the server that is down.
    private func waitForWaitingClient(of pooler: TestPooler) async throws {
        try await waitUntil("a client that waits for the server") {
            try await pooler.console("SHOW CLIENTS").contains("state|waiting")
        }
    }
}
