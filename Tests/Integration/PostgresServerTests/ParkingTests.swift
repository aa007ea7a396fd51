import DistributedLocks
import DistributedLocksTesting
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// Waiters that give up their connections.
@Suite struct ParkingTests {
    private static let parked = "SELECT count(*) FROM dlock.claims WHERE presence IS NULL"

    /// The URL of a role with so many connections.
    private func url(_ schema: TestSchema, connections: Int) async throws -> String {
        try await schema.install()
        try await schema.sql("CREATE USER \(schema.name) PASSWORD 'sesame' CONNECTION LIMIT \(connections) IN ROLE app")
        return schema.url(as: schema.name)
    }

    /// Queues jobs with a store each, runs the body, and expects that the jobs then run in their order.
    private func withQueue(of count: Int, _ schema: TestSchema, at url: String, _ body: () async throws -> Void)
        async throws
    {
        try await closing(all: (0...count).map { LockService(try PostgresStore($0 == 0 ? schema.url() : url)) }) {
            services in
            var last = try await services[0].lock("a").acquire()
            var waiters: [Task<Lease, any Error>] = []
            for service in services.dropFirst() {
                waiters.append(try await service.lock("a").queue(timeout: waitTimeout))
            }
            try await body()
            await last.release()
            for (waiter, service) in zip(waiters, services.dropFirst()) {
                last = try await waiter.turn(after: last)
                await service.close()
            }
        }
    }

    @Test(arguments: PostgresKind.forSlowTests)
    func `More waiters than connections leave room, and keep their order`(_ kind: PostgresKind) async throws {
        let schema = try await TestSchema.new(kind)
        try await withQueue(of: 14, schema, at: url(schema, connections: 10)) {
            try await schema.waitFor(
                ["t|15"],
                from:
                    "SELECT count(*) <= 6, (SELECT count(*) FROM dlock.locks) FROM pg_stat_activity WHERE usename = 'dlock'"
            )
        }
    }

    @Test func `Waiters leave the pool of a session pooler to the application`() async throws {
        let schema = try await TestSchema.new()
        // A few waiters fill this pool.
        try await TestPooler.with(schema.server, mode: "session", settings: ["default_pool_size = 4"]) { pooler in
            try await withQueue(of: 4, schema, at: schema.url(at: pooler.address)) { () async throws in
                #expect(try await schema.connect(at: pooler.address).run("SELECT count(*) FROM dlock.locks") == ["5"])
            }
        }
    }

    @Test func `A server process that clients share is no reason to park`() async throws {
        let schema = try await TestSchema.new()
        try await schema.install()
        let database = try await schema.connect()
        var answers: [Substring] = []
        for (operation, client) in [
            (Request.Operation.connections, "1"), (.mail, "2"), (.mail, "1"), (.connections, "1"),
        ] {
            let rows = try await database.run("CALL dlock.run($1, $2)", Request.array([Request(operation)]), client)
            answers.append(rows[0].prefix { $0 != " " })
        }
        #expect(answers == ["connections", "ok", "ok", "refused"])
    }

    enum End: CaseIterable { case timeout, cancellation, closing, otherLock }

    @Test(arguments: End.allCases)
    func `A parked store reconnects to leave the queue, or for another lock`(_ end: End) async throws {
        let schema = try await TestSchema.new()
        let store = try PostgresStore(await url(schema, connections: 3))
        let application = try await schema.connect(as: schema.name)
        try await withQueue(of: 2, schema, at: schema.url()) {
            try await closing(LockService(store)) { service in
                let waiter = try await service.lock("a").queue(timeout: end == .timeout ? .seconds(15) : nil)
                try await waitUntil("parking") { store.client.connector.isParked }
                switch end {
                case .timeout: await expectError("timedOut") { try await waiter.value }
                case .closing: await service.close()
                case .cancellation: waiter.cancel()
                case .otherLock:
                    let lease = try await service.lock("b").acquire()
                    try await schema.waitFor(["0"], from: Self.parked)
                    await lease.release()
                    waiter.cancel()
                }
                await #expect(throws: (any Error).self) { try await waiter.value }
                // Closing waits only a second for the server; the claim then expires.
                try await schema.waitFor(
                    ["3"],
                    from: "SELECT count(*) FROM dlock.\(end == .closing ? "locks" : "claims")"
                )
            }
        }
        withExtendedLifetime(application) {}
    }

    @Test(arguments: 0..<sized(1, soak: 20) as Range<UInt64>)
    func `Random jobs on few connections exclude each other, and leave nothing`(seed: UInt64) async throws {
        let schema = try await TestSchema.new()
        let (url, inside) = (try await url(schema, connections: 10), Shared<[Lease]>([]))
        var random = SeededGenerator(seed: seed)
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<30 {
                let mode: LockMode = Int.random(in: 0..<3, using: &random) == 0 ? .shared : .exclusive
                let end = Bool.random(using: &random) ? End.allCases.randomElement(using: &random) : nil
                let time = Duration.milliseconds(Int.random(in: 0..<3_000, using: &random))
                group.addTask {
                    try await closing(LockService(try PostgresStore(url))) { service in
                        let job = Task {
                            try await service.lock("a", in: mode).withLock(
                                timeout: end == .timeout ? time : waitTimeout
                            ) { lease in
                                inside.withLock { all in
                                    let rivals = all.filter { mode == .exclusive || $0.mode == .exclusive }
                                    #expect(rivals.allSatisfy { !$0.state.isValid } || !lease.state.isValid)
                                    all.append(lease)
                                }
                                defer { inside.withLock { $0.removeAll { $0.owner == lease.owner } } }
                                try await Task.sleep(for: .milliseconds(150))
                            }
                        }
                        if end != nil { try await Task.sleep(for: time) }
                        switch end {
                        case .cancellation: job.cancel()
                        case .closing: await service.close()
                        case .otherLock: try await service.lock("b").withLock { _ in }
                        case .timeout, nil: break
                        }
                        if end == nil || end == .otherLock { try await job.value } else { _ = await job.result }
                    }
                }
                try await Task.sleep(for: .milliseconds(30))
            }
        }
        try await schema.waitFor([], from: "TABLE dlock.locks")
    }
}
