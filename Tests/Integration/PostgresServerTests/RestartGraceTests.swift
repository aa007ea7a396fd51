import InMemoryLogging
import Logging
import TestSupport
import Testing

@testable import DistributedLocks
@testable import PostgresLocks
@testable import ServerSupport

/// A server that may have lost locks grants none until their holders have stopped.
///
/// A grace of an hour outlasts each test, on any machine. `endPause` lets it pass.
@Suite struct RestartGraceTests {
    private static let hour = ["restart-grace=1h", "timeout=1m"]

    private func newSchema() async throws -> TestSchema {
        var schema = try await TestSchema.new()
        schema.usualOptions = Self.hour
        try await schema.install()
        return schema
    }

    private func endPause(in schema: TestSchema) async throws {
        try await schema.sql("UPDATE dlock.meta SET lost = 1, created = 1")
    }

    private func expectPause(
        _ service: LockService,
        saying words: String,
        sourceLocation: SourceLocation = #_sourceLocation
    ) async {
        let error = await LockError.thrown { try await service.lock("a").tryAcquire() }
        #expect(error?.cause == .paused, "\(error?.description ?? "no error")", sourceLocation: sourceLocation)
        #expect(error?.description.contains(words) == true, sourceLocation: sourceLocation)
    }

    @Test(arguments: PostgresKind.forSlowTests)
    func `A first use, a crash and VACUUM FULL cause no pause`(_ kind: PostgresKind) async throws {
        try await TestPostgres.with(kind) { server in
            try await server.schema.withServices { first, second in
                try await first.lock("a").acquire().release()
                try await server.restart()
                try await server.schema.sql("VACUUM FULL")
                for service in [first, second] { try await service.lock("a").waitForTurn() }
                #expect(try await server.schema.sql("SELECT lost, cause FROM dlock.meta") == ["0|none"])
            }
        }
    }

    @Test func `An upgrade of the schema causes no pause`() async throws {
        let schema = try await TestSchema.old(version: 7)
        try await schema.lockOnce(at: schema.patientURL())
        #expect(try await schema.sql("SELECT version, lost FROM dlock.meta") == ["\(PostgresSchema.version)|0"])
    }

    @Test(arguments: PostgresKind.forSlowTests)
    func `A promoted standby grants nothing in its grace, and keeps the holders that it knows`(_ kind: PostgresKind)
        async throws
    {
        try await TestPostgres.withPair(kind, isSynchronous: true) { primary, standby, _ in
            var schema = primary.schema
            schema.usualOptions = Self.hour
            let url = schema.url(at: "\(primary.address),\(standby.address)")
            try await schema.withServices(at: url) { first, second in
                let kept = try await first.lock("kept", options: LockOptions(ttl: longLease)).acquire()
                try await primary.crash()
                try await standby.schema.sql("SELECT pg_promote()")
                await expectPause(second, saying: "failover")
                try await StoreKind.postgres.diagnose(url).expect(.warning, "restart-grace", saying: "failover")
                try await first.waitForConnection()
                #expect(await kept.release() == .released)
                try await endPause(in: standby.schema)
                try await second.lock("a").expectFree()
            }
        }
    }

    @Test(arguments: ["restored", "truncated", "replaced"])
    func `A restore, TRUNCATE and a new schema start a pause`(_ event: String) async throws {
        let schema = try await newSchema()
        let restore = try await schema.dump()
        try await schema.withServices { first, second in
            try await first.lock("a").expectFree()
            switch event {
            case "restored": try await restore()
            case "truncated": try await schema.sql("TRUNCATE dlock.claims")
            default: try await schema.sql("DROP SCHEMA dlock CASCADE")
            }
            await expectPause(first, saying: event)
            // This client is new, and so could not have told a new schema from a first use.
            await expectPause(second, saying: event)
            try await endPause(in: schema)
            try await second.lock("a").expectFree()
        }
    }

    @Test func `A client that knew other tables starts a pause after a restore of an older schema`() async throws {
        let schema = try await newSchema()
        try await schema.withServices { service, _ in
            try await service.lock("a").expectFree()
            try await schema.connect().run("DROP SCHEMA dlock CASCADE; " + TestSchema.releasedSQL(version: 7))
            try await schema.withoutGrace.upgrade()
            await expectPause(service, saying: "replaced")
        }
    }

    @Test func `A waiter says once why it waits, and a timeout that ends first fails at once`() async throws {
        let (schema, log) = (try await newSchema(), InMemoryLogHandler())
        try await schema.sql("TRUNCATE dlock.claims")
        let store = try PostgresStore(schema.url(), logger: Logger(label: "test") { _ in log })
        try await closing(LockService(store)) { service in
            let error = await LockError.thrown { try await service.lock("a").acquire(timeout: .seconds(1_800)) }
            #expect(error?.cause == .paused)
            let waiters = ["b", "c"].map { name in Task { try await service.lock(name).acquire() } }
            try await schema.waitFor(["b|waits", "c|waits"], from: "SELECT name, state FROM dlock.locks ORDER BY 1")
            try await endPause(in: schema)
            for waiter in waiters { #expect(try await waiter.value.release() == .released) }
            await waitForLogMessages()
            #expect(log.entries.count { "\($0.message)".contains("truncated") } == 1)
        }
    }

    @Test func `A try waits out a pause that ends within the request timeout`() async throws {
        let schema = try await TestSchema.new()
        try await schema.install()
        try await schema.withServices(at: schema.url("restart-grace=2s", "timeout=2m")) { service, _ in
            try await service.lock("b").expectFree()
            try await schema.sql("TRUNCATE dlock.claims")
            let lease = try #require(try await service.lock("a").tryAcquire())
            #expect(try await schema.sql("SELECT since >= lost + 2e6 FROM dlock.claims, dlock.meta") == ["t"])
            await lease.release()
        }
    }

    @Test func `A client without a grace does not shorten the pause of the waiter that it hands over to`() async throws
    {
        let schema = try await newSchema()
        try await schema.sql("TRUNCATE dlock.claims")
        try await schema.withServices(at: schema.withoutGrace.url()) { hasty, _ in
            try await schema.withServices { careful, _ in
                let lease = try await hasty.lock("a").acquire()
                let waiter = Task { try await careful.lock("a", options: LockOptions(ttl: longLease)).acquire() }
                try await schema.waitFor(["holds", "waits"], from: "SELECT state FROM dlock.locks")
                await lease.release()
                // Only a waiter extends the lease so soon, by its heartbeat. A holder would renew it minutes later.
                try await schema.waitFor(["t"], from: "SELECT held AND expires > since + ttl FROM dlock.claims")
                try await endPause(in: schema)
                #expect(try await waiter.value.release() == .released)
            }
        }
    }

    @Test func `A client of the last release gets no lock in a pause, also in a large batch`() async throws {
        let schema = try await newSchema()
        func tries() async throws -> [String] {
            let requests = (0..<8).map {
                #"{"op":"acquire","name":"\#($0)","owner":"\#(OwnerID(from: .system))","ms":1}"#
            }
            let answer = try await schema.sql("CALL dlock.run('[\(requests.joined(separator: ","))]')")[0]
            return answer.split(separator: "\n").map { String($0.prefix { $0 != " " }) }
        }
        #expect(try await tries() == Array(repeating: "granted", count: 8))
        // The names stay, so that the batch could take its short cut.
        try await schema.sql("TRUNCATE dlock.claims; UPDATE dlock.meta SET lost = lost + 3600e6")
        #expect(try await tries() == Array(repeating: "busy", count: 8))
    }

    @Test func `A reader cannot upgrade in a pause, since other readers may be lost`() async throws {
        let schema = try await newSchema()
        try await schema.withServices { service, _ in
            let reader = try await service.lock("a", in: .shared).acquire()
            try await schema.sql("UPDATE dlock.meta SET life = 'another'")
            #expect(try await service.store.changeMode(of: reader.record.claim, to: .exclusive) == .refused)
            await reader.release()
        }
    }

    @Test func `A running holder relies on a long lease for one grace`() async throws {
        let store = try PostgresStore(try await TestSchema.new().patientURL())
        try await closing(LockService(store)) { service in
            let lease = try await service.lock("a", options: LockOptions(ttl: .seconds(3_600))).acquire()
            let renewal = await store.renew([RenewalRequest(claim: lease.record.claim, ttl: .seconds(3_600))])[0]
            guard case .confirmed(.until(let deadline)) = renewal else { throw MalformedAnswer() }
            #expect(deadline <= store.clock.now.advanced(by: .seconds(30)))
            await lease.release()
        }
    }
}
