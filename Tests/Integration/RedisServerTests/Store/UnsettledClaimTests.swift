import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

@Suite struct UnsettledClaimTests {
    @Test func `Closing repeats a release that has failed`() async throws {
        try await StoreScene.with(stores: 2) { scene in
            let request = try StoreScene.request(ttl: .seconds(600))
            _ = try await scene.take(request, on: 0)
            try await scene.server.command(["CONFIG", "SET", "min-replicas-to-write", "1"])
            await #expect(throws: LockError.self) { try await scene.stores[0].release(request.claim) }
            try await scene.server.command(["CONFIG", "SET", "min-replicas-to-write", "0"])
            await scene.stores[0].close()
            try await waitUntil("a free lock") { try await scene.stores[1].status(of: request.claim.name).isIdle }
        }
    }

    /// A heartbeat finds a grant in the same way.
    @Test(arguments: [LockMode.exclusive, .shared])
    func `A late copy of a request does not shorten its lease`(_ mode: LockMode) async throws {
        try await StoreScene.with(stores: 1) { scene in
            let (request, store) = (try StoreScene.request(mode: mode), scene.stores[0])
            _ = try await scene.take(request, on: 0)
            _ = await store.renew([RenewalRequest(claim: request.claim, ttl: .seconds(3_600))])
            _ = try await scene.take(request, on: 0)
            #expect(try await store.status(of: request.claim.name).holders.first?.remaining ?? .zero > .seconds(3_000))
        }
    }
}
