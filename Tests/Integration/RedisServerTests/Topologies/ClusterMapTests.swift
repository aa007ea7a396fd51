import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The Redis Cluster client with slot maps that are wrong, and slots that move. The slot map says which node serves the
/// hash slot of a key. The client must find the right node where it can, and otherwise say what is wrong.
///
/// `expectFree` and `waitForTurn` take a lock and release it; the second one retries until that works.
@Suite struct ClusterMapTests {
    private static let ttl = Duration.seconds(600)

    private func withClient(
        _ addresses: [String],
        _ rest: String = TestRedisServer.longTimeouts,
        _ body: (LockService) async throws -> Void
    ) async throws {
        let url = "redis+cluster://\(addresses.joined(separator: ","))\(rest)"
        try await closing(LockService.quiet(try RedisStore(RedisConfiguration(url: url), logger: .quiet)), body)
    }

    @Test func `A slot map that is empty, or has a dead address, is replaced by that of another node`() async throws {
        try await TestRedisCluster.withPrimaries(2) { cluster in
            try await TestRedisServer.with(.system, .init(role: .node)) { removed in
                try await withClient([removed.address, cluster.servers[0].address]) {
                    try await $0.lock("job").expectFree()
                }
                try await withClient([removed.address]) { client in
                    await expectError("unreachable", saying: "knows no hash slots") {
                        try await client.status(of: "job")
                    }
                }
            }
            let primary = try await cluster.primary(of: "job")
            try await RedisProxy.with(primary) { seed in
                let port = primary.port
                // Rewrites the primary's port in the slot map to 1, a dead address.
                let stale: RedisProxyRule.Action = .changeReply { frame in
                    let text = String(decoding: frame.bytes, as: UTF8.self).replacing(":\(port)\r\n", with: ":1\r\n")
                    return RESPStream.Frame(value: frame.value, bytes: Array(text.utf8))
                }
                let rule = seed.when(times: 100, stale) { $0.text(1) == "SLOTS" }
                try await withClient([seed.address]) { try await $0.lock("job").expectFree() }
                try await withClient([seed.address]) {
                    try await #expect($0.status(of: "job").server == primary.address)
                }
                #expect(rule.count >= 2)
            }
        }
    }

    @Test func `Nodes of two clusters in one URL are refused, also if the second one answers late`() async throws {
        try await TestRedisCluster.withPrimaries(1) { first in
            try await TestRedisCluster.withPrimaries(1) { second in
                try await RedisProxy.with(second.servers[0]) { slow in
                    slow.stall(.replies)
                    try await withClient([first.servers[0].address, slow.address]) { client in
                        try await client.lock("job").expectFree()
                        slow.flow()
                        try await waitUntil("the refusal") {
                            let error = await LockError.thrown { try await client.status(of: "job") }
                            return error?.description.contains("nodes of two different clusters") == true
                        }
                        await expectError("invalid") { try await client.lock("job").tryAcquire() }
                    }
                }
            }
        }
    }

    @Test func `A node without a usable address is named, and address-map reaches one behind NAT`() async throws {
        try await TestRedisCluster.withPrimaries(1) { cluster in
            let node = cluster.servers[0]
            try await node.must("CONFIG", "SET", "cluster-preferred-endpoint-type", "hostname")
            try await withClient([node.address]) { client in
                let text = await expectError("unreachable", saying: "cluster-announce-hostname") {
                    try await client.status(of: "job")
                }
                #expect(!text.contains("CLUSTERDOWN"))
            }
            try await node.must("CONFIG", "SET", "cluster-announce-hostname", "node.invalid")
            try await withClient([node.address], "?address-map=node.invalid:\(node.port)=\(node.address)") { client in
                try await client.lock("job").waitForTurn()
                #expect(try await client.status(of: "job").server == "node.invalid:\(node.port)")
            }
        }
    }

    @Test func `A database is used in a cluster that has several, and refused with advice in another one`() async throws
    {
        try await TestRedisCluster.withPrimaries(1, .valkey9, arguments: ["--cluster-databases", "4"]) { cluster in
            try await withClient([cluster.servers[0].address], "/2") { try await $0.lock("job").waitForTurn() }
            #expect(try await cluster.servers[0].info("db2") != nil)
            #expect(try await cluster.servers[0].keys() == [])
        }
        try await TestRedisServer.with(.system, .init(role: .node)) { node in
            try await withClient([node.address], "/2" + TestRedisServer.longTimeouts) { client in
                await expectError("unsupported", saying: "Valkey 9", "prefix") { try await client.status(of: "job") }
            }
        }
    }

    /// Each operation deletes one of the lock's four keys, and uses it again. While the slot migrates, Redis refuses a
    /// missing key, so the script would fail after its first writes. It must be refused as a whole (TRYAGAIN) instead,
    /// and succeed after the move.
    @Test(arguments: ["release", "force", "downgrade"])
    func `No script stops halfway in a slot that moves`(_ operation: String) async throws {
        try await TestRedisCluster.withPrimaries(2) { cluster in
            let (source, target) = try await (cluster.primary(of: "job"), cluster.otherPrimary(than: "job"))
            let stores = try (0..<2).map { _ in try RedisStore(cluster.url + TestRedisServer.longTimeouts) }
            try await withCleanup({ for store in stores { await store.close() } }) {
                let scene = StoreScene(server: source, stores: stores)
                let name = try LockName("job")
                let holder = try StoreScene.request(name, ttl: Self.ttl)
                _ = try await scene.take(holder, on: 0)
                let waiter = try await scene.queue(StoreScene.request(name, mode: .shared, ttl: Self.ttl), on: 1)
                let slot = "\(try await cluster.slot(of: "job"))"
                try await target.must("CLUSTER", "SETSLOT", slot, "IMPORTING", source.nodeID)
                try await source.must("CLUSTER", "SETSLOT", slot, "MIGRATING", target.nodeID)
                let change = Task {
                    switch operation {
                    case "release": try await stores[0].release(holder.claim) == .removed
                    case "force": try await stores[0].forceRelease(name, from: .any).count == 1
                    default: try await stores[0].changeMode(of: holder.claim, to: .shared) != .notHeld
                    }
                }
                try await waitUntil("a refusal") {
                    let errors = try await source.command(["INFO", "errorstats"]).text ?? ""
                    return errors.contains("TRYAGAIN") || errors.contains("_ERR")
                }
                #expect(try await source.info("errorstat_ERR") == nil)
                try await cluster.migrate("job", to: target)
                #expect(try await change.value)
                _ = try await waiter.value
            }
        }
    }

    @Test func `A half-moved slot hides no other lock from a list, and a request says why it waits`() async throws {
        try await TestRedisCluster.withPrimaries(2) { cluster in
            let log = WarningLog()
            let store = try RedisStore(RedisConfiguration(url: cluster.url + "?timeout=1s"), logger: log.logger)
            try await closing(LockService.quiet(store)) { client in
                let leases = try await client.lock(all: ["job", "other"]).acquire(timeout: waitTimeout)
                var waiter: Task<FencingToken, any Error>?
                try await cluster.migrate("job", to: cluster.otherPrimary(than: "job")) {
                    waiter = Task { try await client.lock("{job}:new").waitForTurn() }
                    // On a busy machine the last attempt may run out of time instead.
                    try await retryUntil("a list") {
                        try await client.list().map(\.name.text) == ["other"]
                    }
                    await waitForLogMessages()
                    #expect(log.all.contains("Cannot read a lock"))
                    try await waitUntil("the warning") {
                        log.all.contains { $0.hasPrefix("waiting for the store") && $0.contains("is being moved") }
                    }
                }
                _ = try await waiter?.value
                await leases.release()
            }
        }
    }
}
