import DistributedLocks
import RedisLocks
import Testing

@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// A store of ours on a test server, one lock of it, and requests for that without a ``LockService`` that renews
/// leases.
struct OwnStore {
    static let key = "orders/42"

    let server: TestRedisServer
    let store: RedisStore
    let name: LockName

    /// Runs a body with a server, and a store that is closed afterwards.
    static func with(
        _ kind: ServerKind = .system,
        clock: LeaseClock = .continuous,
        _ body: (OwnStore) async throws -> Void
    ) async throws {
        try await TestRedisServer.with(kind) { try await with($0, clock, body) }
    }

    /// Runs a body with another store on the same server and clock.
    func withAnother(_ body: (OwnStore) async throws -> Void) async throws {
        try await Self.with(server, store.clock, body)
    }

    private static func with(_ server: TestRedisServer, _ clock: LeaseClock, _ body: (OwnStore) async throws -> Void)
        async throws
    {
        let store = try server.makeStore(clock: clock)
        try await withCleanup({ await store.close() }) {
            try await body(OwnStore(server: server, store: store, name: LockName(key)))
        }
    }

    /// A claim of a new owner.
    func makeClaim() -> LockClaim {
        LockClaim(name: name, mode: .exclusive, owner: OwnerID(from: .system))
    }

    /// Asks for the lock.
    func acquire(
        _ claim: LockClaim,
        ttl: Duration = .seconds(30),
        waitLimit: WaitLimit
    ) async throws -> Acquisition {
        let holder = Holder(label: "ours")
        return try await store.acquire(LockRequest(claim: claim, holder: holder, ttl: ttl, waitLimit: waitLimit))
    }

    /// Adds a waiter for the lock. It is in the queue when this returns, unless it has been granted the lock already.
    func wait(_ claim: LockClaim, ttl: Duration = .seconds(30)) async throws -> Task<Grant, any Error> {
        let task = Task {
            let end = store.clock.now.advanced(by: waitTimeout)
            let grant = try #require(try await acquire(claim, ttl: ttl, waitLimit: .until(end)).grant)
            #expect(grant.claim == claim)
            return grant
        }
        try await waitUntil("\(claim.owner) to queue") {
            let status = try await store.status(of: name)
            return (status.holders + status.waiters).contains { $0.owner == claim.owner }
        }
        return task
    }

    /// The present state of the key of the lock.
    func snapshot() async throws -> KeySnapshot {
        try await KeySnapshot(Self.key, on: server)
    }
}
