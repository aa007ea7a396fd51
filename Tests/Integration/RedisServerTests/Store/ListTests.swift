import DistributedLocks
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// `list` on a Redis server that also has the keys of other programs. It must find every lock in use, and must not
/// fetch foreign values or disturb their eviction order.
///
/// A lock is found by its fence, the key beside it that has its last token. The script `sift` tells whether it is held.
@Suite struct ListTests {
    private static let fence = "{\(RedisScene.name)}:dlock:fence"

    private func names(_ store: RedisStore) async throws -> [String] { try await store.list().map(\.name.text) }

    @Test func `The values of other programs are not read, and none of them is taken for a lock`() async throws {
        try await StoreScene.with { scene in
            let (server, store) = (scene.server, scene.stores[0])
            let request = try StoreScene.request()
            _ = try await scene.take(request, on: 0)
            try await server.command(["SADD", "online:clients", "ann"])
            for number in 0..<100 { try await server.command(["SET", "cache:\(number)", "x", "PX", "600000"]) }
            try await server.command(["CONFIG", "RESETSTAT"])
            #expect(try await names(store) == [RedisScene.name])
            let statistics = try #require(try await server.command(["INFO", "stats"]).text)
            let hits = try #require(statistics.split(separator: "keyspace_hits:").last?.prefix { $0.isNumber })
            // Reading the 100 cache keys would cause at least 100 hits.
            #expect(try #require(Int(hits)) < 50)
            _ = try await store.release(request.claim)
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

    @Test(arguments: ServerKind.allCases)
    func `A list checks the keys with a fence in one script for each page, and fetches no value`(_ kind: ServerKind)
        async throws
    {
        try await withFencedKeys(kind) { proxy, store in
            let listed = try await names(store)
            #expect(listed == [RedisScene.name])
            let counts = proxy.counts
            #expect(counts["PTTL"] == nil && counts["TYPE"] == nil && counts["GETRANGE"] == nil)
            #expect(proxy.commands.count { $0.text(1) == Script.sift.sha1 } == counts["SCAN"])
        }
    }

    @Test(arguments: ["CROSSSLOT Keys in request don't hash to the same slot", "NOPERM No permissions to access a key"])
    func `If its script is refused, a list fetches only one byte of another program's value`(_ refusal: String)
        async throws
    {
        try await withFencedKeys(.system) { proxy, store in
            proxy.refuse(refusal) { $0.runs(.sift) }
            let listed = try await names(store)
            #expect(listed == [RedisScene.name])
            let longReads = proxy.commands.filter { $0.name == "GETRANGE" && $0.text(2) != $0.text(3) }
            #expect(Set(longReads.map { $0.text(1) }) == [RedisScene.name])
        }
    }

    @Test func `Locks are found on all pages of a long scan`() async throws {
        try await StoreScene.with { scene in
            try await scene.server.fillCache(keys: 7_000)
            let requests = try (10..<40).map { try BatchedRequests.request("job\($0)") }
            for request in requests { _ = try await scene.take(request, on: 0) }
            #expect(try await names(scene.stores[1]) == requests.map(\.claim.name.text))
            for request in requests { _ = try await scene.stores[0].release(request.claim) }
            try await scene.server.must("FLUSHALL")
        }
    }

    /// A lock, other programs' keys under the names of former locks, and a store behind a proxy.
    private func withFencedKeys(_ kind: ServerKind, _ body: (RedisProxy, RedisStore) async throws -> Void) async throws
    {
        try await TestRedisServer.with(kind) { server in
            let owner = String(repeating: "a", count: 32)
            let value = "\(owner) dlock 1700000000000000 1700000000000000 0 \(owner) 1 host -"
            try await server.must("SET", RedisScene.name, value, "EX", "3600")
            try await server.must("SET", "foreign", owner, "EX", "3600")
            try await server.must("SADD", "online", "ann")
            try await server.must("EXPIRE", "online", "3600")
            for name in [RedisScene.name, "foreign", "online"] {
                try await server.must("SET", "{\(name)}:dlock:fence", "1700000000000000", "EX", "3600")
            }
            try await server.fillCache(keys: 20)
            try await RedisProxy.with(server) { proxy in
                let store = try RedisStore("redis://\(proxy.address)\(TestRedisServer.longTimeouts)")
                try await closing(LockService.quiet(store)) { _ in try await body(proxy, store) }
            }
        }
    }
}
