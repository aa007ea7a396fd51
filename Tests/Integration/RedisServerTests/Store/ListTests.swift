import DistributedLocks
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import ServerSupport
@testable import TestSupport

/// How the names are found that are in use, among the keys of other programs.
@Suite struct ListTests {
    private static let fence = "{\(RedisScene.name)}:dlock:fence"

    private func names(_ store: RedisStore) async throws -> [String] { try await store.list().map(\.name.text) }

    @Test func `The values of other programs are not read, and none of them is taken for a lock`() async throws {
        try await StoreScene.with { scene in
            let (server, store) = (scene.server, scene.stores[0])
            let request = try StoreScene.request()
            _ = try await scene.take(request, on: 0)
            try await server.command(["CONFIG", "SET", "maxmemory-policy", "allkeys-lru"])
            try await server.command(["SADD", "online:clients", "ann"])
            for number in 0..<100 { try await server.command(["SET", "cache:\(number)", "x", "PX", "600000"]) }
            try await server.command(["CONFIG", "RESETSTAT"])
            #expect(try await names(store) == [RedisScene.name])
            let statistics = try #require(try await server.command(["INFO", "stats"]).text)
            let hits = try #require(statistics.split(separator: "keyspace_hits:").last?.prefix { $0.isNumber })
            #expect(try #require(Int(hits)) < 50)
            _ = try await store.release(request.claim)
        }
    }

    @Test func `A lock that a client of an older version has held for hours is found without its fence`() async throws {
        try await StoreScene.with { scene in
            let request = try StoreScene.request()
            _ = try await scene.take(request, on: 0)
            try await scene.server.command(["DEL", Self.fence])
            #expect(try await names(scene.stores[1]) == [RedisScene.name])
            #expect(try await names(scene.stores[1]) == [RedisScene.name], "also by a look that is not thorough")
            _ = try await scene.stores[0].release(request.claim)
            #expect(try await names(scene.stores[1]).isEmpty)
        }
    }

    @Test func `The fence beside a lock lasts as long as the lock, whatever renewals come`() async throws {
        try await StoreScene.with { scene in
            let request = try StoreScene.request()
            _ = try await scene.take(request, on: 0)
            try await scene.server.command(["PEXPIRE", Self.fence, "60000"])
            _ = await scene.stores[0].renew([RenewalRequest(claim: request.claim, ttl: StoreScene.ttl)])
            #expect(try #require(try await scene.server.command(["PTTL", Self.fence]).number) > 3_000_000)
            let day = RenewalRequest(claim: request.claim, ttl: .seconds(86_400))
            _ = await scene.stores[0].renew([day])
            #expect(try #require(try await scene.server.command(["PTTL", Self.fence]).number) > 86_400_000)
            _ = try await scene.stores[0].release(request.claim)
        }
    }

    @Test func `A name that cannot be read hides no others`() async throws {
        try await StoreScene.with { scene in
            let request = try StoreScene.request()
            _ = try await scene.take(request, on: 0)
            try await scene.server.command(["SET", "{x}:dlock:queue", "a string"])
            #expect(try await names(scene.stores[1]) == [RedisScene.name])
            _ = try await scene.stores[0].release(request.claim)
            try await scene.server.command(["DEL", "{x}:dlock:queue"])
        }
    }
}
