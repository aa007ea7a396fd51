import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The Redis store on managed services, whose one address may hide shards, replicas or restricted commands. The client
/// must work around a restriction where it can, and otherwise name it in the error.
///
/// A proxy applies the restrictions of a `ServiceProfile` to an ordinary server. With `shards`, all keys of a script
/// must be in one hash slot. With `declaredKeys`, a script cannot publish outside the slot of its keys. A scene has two
/// stores, and `take` and `queue` acquire or wait `on` one of them.
@Suite struct ManagedServiceTests {
    private static let names = (0..<8).map { "job-\($0)" }

    private func withScene(
        _ server: TestRedisServer,
        at address: String,
        _ log: WarningLog = WarningLog(),
        _ body: (StoreScene) async throws -> Void
    ) async throws {
        let configuration = try RedisConfiguration(url: "redis://\(address)\(TestRedisServer.longTimeouts)")
        let stores = try (0..<2).map { _ in try RedisStore(configuration, logger: log.logger) }
        try await withCleanup({ for store in stores { await store.close() } }) {
            try await body(StoreScene(server: server, stores: stores))
        }
    }

    private func withScene(
        _ profile: ServiceProfile,
        _ log: WarningLog = WarningLog(),
        _ body: (StoreScene, RedisProxy) async throws -> Void
    ) async throws {
        try await TestRedisServer.with { server in
            try await profile.with(server) { proxy in
                try await withScene(server, at: proxy.address, log) { try await body($0, proxy) }
            }
        }
    }

    @Test func `The first renewal of several names on shards is regrouped, and later ones are not refused`()
        async throws
    {
        try await withScene([.shards, .hiddenCommands]) { scene, proxy in
            let requests = try Self.names.map { try BatchedRequests.request($0) }
            for request in requests { _ = try await scene.take(request, on: 0) }
            for _ in 0..<2 {
                let renewals = await scene.stores[0].renew(
                    requests.map { RenewalRequest(claim: $0.claim, ttl: $0.ttl) }
                )
                #expect(renewals.count == requests.count)
                #expect(renewals.allSatisfy { if case .confirmed = $0 { true } else { false } }, "\(renewals)")
                // Only the very first renewal has mixed hash slots.
                #expect(proxy.commands.count { Set($0.scriptKeys?.map(HashSlot.of) ?? []).count > 1 } == 1)
            }
            await expectError("unsupported", saying: "hash tag") {
                try await scene.take(BatchedRequests.request("a}b"), on: 0)
            }
        }
    }

    @Test func `A batch that shards refuse is sent again request by request`() async throws {
        try await withScene(.shards) { scene, proxy in
            _ = try await scene.take(BatchedRequests.request("first"), on: 0)
            let requests = try Self.names.map { try BatchedRequests.request($0, .exclusive, .none) }
            for attempt in await BatchedRequests.send(requests, to: scene.stores[0]) {
                #expect(try await BatchedRequests.isGranted(attempt))
            }
            // A single request has four keys, so a batch was tried.
            #expect(proxy.commands.contains { $0.scriptKeys?.count ?? 0 > 4 })
            #expect(try await scene.stores[1].list().count == Self.names.count + 1)
        }
    }

    @Test(arguments: [ServiceProfile.declaredKeys, [.declaredKeys, .noPubSubInScripts]])
    func `The client publishes what a script may not, and warns once`(_ profile: ServiceProfile) async throws {
        let log = WarningLog()
        try await withScene(profile, log) { scene, proxy in
            for _ in 0..<2 {
                let holder = try StoreScene.request()
                _ = try await scene.take(holder, on: 0)
                let readers = try (0..<3).map { _ in try StoreScene.request(mode: .shared) }
                var waits: [Task<Grant, any Error>] = []
                for reader in readers { waits.append(try await scene.queue(reader, on: 1)) }
                #expect(try await scene.stores[0].list().map(\.waiters.count) == [3])
                proxy.forget()
                #expect(try await scene.stores[0].release(holder.claim) == .removed)
                let published = proxy.commands.filter { $0.name == "PUBLISH" }.map { $0.text(2) }
                // The releasing client itself sends the message `first`, which wakes a waiter.
                #expect(published == readers.map { "first \($0.claim.owner)" })
                for wait in waits { _ = try await wait.value }
                for reader in readers { _ = try await scene.stores[1].release(reader.claim) }
            }
        }
        await waitForLogMessages()
        #expect(log.all.count { $0.contains("refuses PUBLISH in scripts") } == 1)
    }

    @Test(arguments: [ServerKind.redis6, .system, .valkey9])
    func `A command that scripts cannot call is named`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind, .init(arguments: ["--rename-command", "TIME", "CLOCK"])) { server in
            try await withScene(server, at: server.address) { scene in
                await expectError("storeFailed", saying: "the command TIME") {
                    try await scene.take(StoreScene.request(), on: 0)
                }
            }
        }
    }

    @Test func `A connection limit with a non-standard error text is waited out`() async throws {
        try await withScene([]) { scene, proxy in
            let rule = proxy.refuse("ERR max concurrent connections exceeded", times: 3) { $0.name == "HELLO" }
            _ = try await scene.take(StoreScene.request(), on: 0)
            #expect(rule.count == 3)
        }
    }

    @Test func `An address that leads to replicas too is retried, also by a request that does not wait`() async throws {
        try await TestRedisServer.withPair { primary, replica in
            try await RedisProxy.with(ports: [replica.port, replica.port, replica.port, primary.port]) { balancer in
                try await withScene(primary, at: balancer.address) { scene in
                    _ = try await scene.take(StoreScene.request(waitLimit: .none), on: 0)
                    #expect(try await scene.stores[1].list().count == 1)
                }
            }
        }
    }

    @Test func `A full server that refuses subscriptions takes renewals and releases, and waiters subscribe later`()
        async throws
    {
        try await TestRedisServer.with(.redis8) { server in
            try await withScene(server, at: server.address) { scene in
                let (first, second) = try (StoreScene.request(), StoreScene.request(LockName("other")))
                for request in [first, second] { _ = try await scene.take(request, on: 0) }
                try await server.must("CONFIG", "SET", "maxmemory", "1")
                #expect(try await server.command(["SUBSCRIBE", "x"]).text?.hasPrefix("OOM") == true)
                let renewal = await scene.stores[1].renew([RenewalRequest(claim: second.claim, ttl: second.ttl)])
                if case .confirmed? = renewal.first {} else { Issue.record("\(renewal)") }
                #expect(try await scene.stores[1].release(second.claim) == .removed)
                try await server.must("CONFIG", "SET", "maxmemory", "0")
                // Only a waiter whose client listens is counted.
                let waiter = try await scene.queue(StoreScene.request(), on: 1)
                _ = try await scene.stores[0].release(first.claim)
                _ = try await waiter.value
            }
        }
    }

    @Test func `A prefix with the signs of a pattern lists its own locks only`() async throws {
        try await TestRedisServer.with { server in
            try await server.must("SET", "ab:foreign", "x")
            // The prefix is `[a]*\:`, whose characters are special in a pattern of SCAN.
            let store = try RedisStore(server.url + "?prefix=%5Ba%5D*%5C:")
            try await closing(LockService.quiet(store)) { client in
                let lease = try await client.acquire("job", ttl: .seconds(600))
                #expect(try await client.list().map(\.name.text) == ["job"])
                await lease.release()
            }
        }
    }
}
