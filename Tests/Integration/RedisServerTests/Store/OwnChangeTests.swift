import DistributedLocks
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// What the server does to a lock while it carries out requests of the holder's own client, such as an eviction.
@Suite struct OwnChangeTests {
    /// Takes a lock for an hour, and returns once the server watches it.
    private func watchedLosses(of request: LockRequest, _ scene: StoreScene) async throws -> Losses {
        let losses = Losses(of: try await scene.take(request, on: 0))
        try await waitUntil("the server watches the lock") {
            let statistics = try #require(try await scene.server.command(["INFO", "stats"]).text)
            return !statistics.contains("tracking_total_keys:0")
        }
        return losses
    }

    @Test(arguments: ServerKind.allCases)
    func `A lock that ends by a request of the holder's own client is lost long before the next renewal`(
        _ kind: ServerKind
    ) async throws {
        try await StoreScene.with(kind, stores: 1) { scene in
            let losses = try await watchedLosses(of: try StoreScene.request(ttl: .seconds(3_600)), scene)
            let (store, command) = (scene.stores[0], RedisCommand("DEL", RedisScene.name))
            #expect(try await store.client.reply(to: command, until: store.calls.standardDeadline) == .integer(1))
            try await waitUntil("the loss") { losses.all == [.removed] }
        }
    }

    @Test(arguments: ServerKind.allCases)
    func `A lock that is deleted right after a renewal is lost long before the next one`(_ kind: ServerKind)
        async throws
    {
        try await StoreScene.with(kind, stores: 1) { scene in
            let request = try StoreScene.request(ttl: .seconds(3_600))
            let losses = try await watchedLosses(of: request, scene)
            _ = await scene.stores[0].renew([RenewalRequest(claim: request.claim, ttl: request.ttl)])
            try await scene.server.command(["DEL", RedisScene.name])
            try await waitUntil("the loss") { losses.all == [.removed] }
        }
    }
}
