import DistributedLocks
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// The server forgets holders that still run.
@Suite struct LostHolderTests {
    private static let long = LockOptions(ttl: longLease)
    private static let truncation = "LOCK dlock.clients; TRUNCATE dlock.names, dlock.claims, dlock.watchers"

    @Test func `Waiters of every kind wait out the holders that a truncation has lost`() async throws {
        let schema = try await TestSchema.new().withoutGrace
        try await LostHolderScene.with(schema.url()) { scene in
            try await scene.holdFirstHalves()
            try await scene.expectProtection(in: schema) { try await schema.sql(Self.truncation) }
        }
    }

    @Test func `Waiters of every kind wait out the holders that a failover has lost, also beside others`() async throws
    {
        try await TestPostgres.withPair(isSynchronous: false) { primary, standby, link in
            try await LostHolderScene.with(primary.schema.withoutGrace.url(at: "\(primary.address),\(standby.address)"))
            { scene in
                try await scene.holdFirstHalves()
                let claims = "SELECT owner FROM dlock.claims ORDER BY 1"
                try await standby.schema.waitFor(primary.schema.sql(claims), from: claims)
                link.end()
                try await scene.expectProtection(in: standby.schema) {
                    try await primary.crash()
                    try await standby.schema.sql("SELECT pg_promote()")
                }
            }
        }
    }

    @Test(arguments: [LockMode.exclusive, .shared, .permit(of: 3)])
    func `A placeholder admits nobody beside a holder that is left, or after it`(_ mode: LockMode) async throws {
        let schema = try await TestSchema.new().withoutGrace
        try await schema.withServices { first, second in
            let left = try await first.lock("a", in: mode, options: Self.long).acquire()
            // Two clients have seen a later grant.
            let seen = #"{"op":"watch","name":"a","ms":1,"tables":0,"token":\#(left.number + 1),"lease":500000}"#
            try await schema.sql("CALL dlock.run('[\(seen),\(seen)]', 1)")
            let lock = try second.lock("a", in: mode)
            #expect(try await lock.tryAcquire() == nil)

            let waiter = try await lock.queue()
            #expect(await left.release() == .released)
            #expect(try await schema.sql("SELECT state, pid IS NULL FROM dlock.locks") == ["holds|t", "waits|f"])
            try await schema.sql("UPDATE dlock.claims SET expires = 0 WHERE deferred")
            try await waiter.turn(after: left)
        }
    }

    /// Runs a body with a client that has watched a name, while the only resource of the pool `a` is held.
    private func withWatcher(
        of name: String,
        in schema: TestSchema,
        _ body: (PostgresStore, ResourcePool<Int>) async throws -> Void
    ) async throws {
        let store = try PostgresStore(schema.url())
        try await closing(LockService(store)) { service in
            let pool = try service.pool("a", of: [0])
            _ = try await pool.reserve(ttl: longLease)
            #expect(try await store.status(of: LockName(name), raising: ChangeSignal()).holders.count == 1)
            try await body(store, pool)
        }
    }

    @Test(arguments: ["a", "a:pool:0"], [false, true])
    func `The next watch or acquire reports the lost holder of a resource, once`(_ name: String, watches: Bool)
        async throws
    {
        let schema = try await TestSchema.new().withoutGrace
        try await withWatcher(of: name, in: schema) { store, pool in
            try await schema.sql(Self.truncation)
            if watches { _ = try await store.status(of: LockName(name), raising: ChangeSignal()) }
            #expect(try await pool.withResourceIfAvailable { resource, _ in resource } == nil)
            #expect(try await store.forceRelease(LockName(name), from: .any).count == 1)
            #expect(try await pool.withResourceIfAvailable { resource, _ in resource } == 0)
        }
    }

    @Test func `A watched holder that has ended delays nobody`() async throws {
        let schema = try await TestSchema.new().withoutGrace
        try await withWatcher(of: "a", in: schema) { _, pool in
            try await schema.sql("UPDATE dlock.claims SET expires = 0")
            #expect(try await pool.withResourceIfAvailable { resource, _ in resource } == 0)
        }
    }

    @Test func `An acquire in a large batch reports a lost holder too`() async throws {
        let schema = try await TestSchema.new().withoutGrace
        try await schema.lockOnce()
        let owner = OwnerID(from: .system)
        let acquire = #"{"op":"acquire","name":"a","owner":"\#(owner)","ms":1000,"tables":0,"lease":500000}"#
        let others = String(repeating: #",{"op":"note","name":"b"}"#, count: 7)
        let answers = try await schema.sql("CALL dlock.run('[\(acquire)\(others)]')")
        #expect(answers[0].hasPrefix("busy"))
    }
}
