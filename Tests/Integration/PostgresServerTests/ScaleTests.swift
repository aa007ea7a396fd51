import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

@Suite(.serialized) struct ScaleTests {
    private static let long = LockOptions(ttl: .seconds(600))

    @Test func `One connection holds, renews and lists thousands of leases`() async throws {
        let size = sized(2_000, soak: 10_000)
        let schema = try await TestSchema.new()
        let store = try PostgresStore(schema.url("timeout=120s"))
        let claims = try (0..<size).map {
            LockClaim(name: try LockName("\($0)"), mode: .exclusive, owner: OwnerID(from: .system))
        }
        try await withThrowingDiscardingTaskGroup { group in
            for claim in claims {
                let request = LockRequest(claim: claim, holder: Holder(), ttl: .seconds(600), waitLimit: .none)
                group.addTask { () async throws in #expect(try await store.acquire(request).grant != nil) }
            }
        }
        let renewals = await store.renew(claims.map { RenewalRequest(claim: $0, ttl: .seconds(3_600)) })
        #expect(renewals.count { if case .confirmed = $0 { true } else { false } } == size)
        let count = "SELECT count(*), count(DISTINCT backend) FROM dlock.locks WHERE expires > now() + '20 min'"
        #expect(try await schema.sql(count) == ["\(size)|1"])
        #expect(try await store.list().map(\.name) == claims.map(\.name).sorted())
        await store.close()
    }

    @Test(arguments: [LockMode.exclusive, .shared])
    func `One connection serves hundreds of waiters in their order`(_ mode: LockMode) async throws {
        let size = sized(300, soak: 1_000)
        let schema = try await TestSchema.new()
        try await schema.withServices(at: schema.url("timeout=120s")) { first, second in
            let holder = try await first.lock("a", options: Self.long).acquire()
            let lock = try second.lock("a", in: mode, options: Self.long)
            let waiters = (0..<size).map { _ in
                Task {
                    let lease = try await lock.acquire(timeout: .seconds(300))
                    if mode == .exclusive { await lease.release() }
                    return lease
                }
            }
            let database = try await schema.connect()
            try await waitUntil("all waiters") {
                try await database.run("SELECT count(*) FROM dlock.claims, pg_sleep(0.1)") == ["\(size + 1)"]
            }
            let queue = try await first.status(of: "a").waiters.map(\.owner)
            await holder.release()
            var leases: [Lease] = []
            for waiter in waiters { leases.append(try await waiter.value) }
            #expect(leases.sorted { $0.fencingToken < $1.fencingToken }.map(\.owner) == queue)
            await withDiscardingTaskGroup { for lease in leases { $0.addTask { await lease.release() } } }
        }
    }
}
