import Foundation
import Testing

@testable import DistributedLocks
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Job marks, sequences, detached leases and long minimum holds are on the replicas and on disk before they count.
@Suite struct DurabilityTests {
    private static let day = Duration.seconds(86_400)

    @discardableResult
    private func withClient<Value>(_ url: String, _ options: String = "", _ body: (LockService) async throws -> Value)
        async throws -> Value
    {
        try await closing(
            LockService.quiet(try RedisStore(url + TestRedisServer.longTimeouts + options, logger: .quiet)),
            body
        )
    }

    typealias Write = RememberedWrite

    @Test(arguments: Write.allCases)
    func `A stock server remembers a write through a crash`(_ write: Write) async throws {
        try await TestRedisServer.with(.system, .init(persistence: .stock)) { server in
            var configuration = LockConfiguration()
            configuration.releaseTimeout = waitTimeout
            let store = try RedisStore(server.url + TestRedisServer.longTimeouts)
            try await closing(LockService(store, configuration: configuration)) { try await write.make($0) }
            try await server.kill()
            try await server.start()
            #expect(try await withClient(server.url, "", write.isRemembered))
        }
    }

    @Test(arguments: ServerKind.allCases)
    func `A lease that was released does not return after a crash`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind, .init(persistence: .stock)) { server in
            try await withClient(server.url) { try await $0.release($0.lock("job").acquire().detach(ttl: Self.day)) }
            try await server.kill()
            try await server.start()
            #expect(try await server.command(["EXISTS", "job"]) == .integer(0))
        }
    }

    @Test(arguments: [Write.mark, .sequence])
    func `The long lease of finished work does not return with its snapshot`(_ write: Write) async throws {
        try await TestRedisServer.with(.system, .init(persistence: .stock)) { server in
            var configuration = LockConfiguration()
            configuration.ttl = Self.day
            configuration.releaseTimeout = waitTimeout
            let store = try RedisStore(server.url + TestRedisServer.longTimeouts)
            try await closing(LockService(store, configuration: configuration)) { try await write.make($0) }
            try await server.kill()
            try await server.start()
            #expect(try await server.command(["EXISTS", "job"]) == .integer(0))
        }
    }

    @Test(arguments: [Write.mark, .sequence])
    func `A cancellation during the snapshot undoes the write, also on disk`(_ write: Write) async throws {
        try await TestRedisServer.with(.system, .init(persistence: .stock)) { server in
            try await RedisProxy.with(server) { proxy in
                let snapshot = proxy.when(.holdReply) { $0.name == "BGSAVE" && $0.words.count == 1 }
                var configuration = LockConfiguration()
                configuration.releaseTimeout = waitTimeout
                let store = try RedisStore("redis://\(proxy.address)" + TestRedisServer.longTimeouts)
                try await closing(LockService(store, configuration: configuration)) { client in
                    let work = Task { try await write.make(client) { Issue.record("the work has begun") } }
                    try await snapshot.happened()
                    work.cancel()
                    snapshot.letGo()
                    await #expect(throws: CancellationError.self) { try await work.value }
                }
            }
            try await server.kill()
            try await server.start()
            #expect(try await !withClient(server.url, "", write.isRemembered))
        }
    }

    @Test func `Jobs share their snapshots, and other work takes none`() async throws {
        try await TestRedisServer.with(.system, .init(persistence: .stock)) { server in
            try await withClient(server.url) { client in
                try await client.lock("plain", options: LockOptions(ttl: Self.day, holdAtLeast: .seconds(5))).withLock {
                    _ in
                }
                _ = try await client.lock("poll").once(per: Self.day, guarantee: .atLeastOnce) { _ in }
                #expect(try await server.calls("bgsave") == 0)

                let start = try await server.time()
                try await withThrowingDiscardingTaskGroup { group in
                    for number in 0..<50 {
                        group.addTask { _ = try await client.lock("job-\(number)").once(per: Self.day) { _ in } }
                    }
                }
                let seconds = try await (server.time() - start) / 1_000_000
                let saves = try #require(try await server.info("rdb_saves").flatMap { Int64($0) })
                #expect((1...seconds + 2).contains(saves))
            }
        }
    }

    @Test(arguments: Write.allCases)
    func `A server without a disk refuses before the work, unless durability is off`(_ write: Write) async throws {
        try await TestRedisServer.with(.system, .init(persistence: .off)) { server in
            try await withClient(server.url) { client in
                await expectError("storeFailed", saying: "appendonly yes", "durability=off") {
                    try await write.make(client) { Issue.record("the work has begun") }
                }
                let isRemembered = try await write.isRemembered(client)
                #expect(!isRemembered)
            }
            try await withClient(server.url, "&durability=off") { client in
                try await write.make(client)
                #expect(try await write.isRemembered(client))
            }
        }
    }

    @Test(arguments: [Write.mark, .sequence, .detachedLease])
    func `A replica that stays behind fails the write, which is undone`(_ write: Write) async throws {
        try await TestRedisServer.withPair { primary, replica in
            // The primary notices the end of the first transfer later than the replica does.
            try await waitUntil("an online replica") { try await primary.info("slave0")?.contains("online") == true }
            try await replica.pause()
            defer { replica.resume() }
            var configuration = LockConfiguration()
            configuration.ttl = .seconds(4)
            configuration.logger = .quiet
            let store = try RedisStore(
                primary.url + TestRedisServer.longTimeouts + "&connect-wait=2s&replica-timeout=100ms"
            )
            try await closing(LockService(store, configuration: configuration)) { client in
                await #expect(throws: LockError.self) {
                    try await write.make(client) { Issue.record("the work has begun") }
                }
                try await waitUntil("the former state") { try await !write.isRemembered(client) }
            }
        }
    }

    @Test(arguments: TopologyKind.allCases)
    func `A job waits for a replica that has left the primary, and is still listed`(_ kind: TopologyKind) async throws {
        try await kind.with { servers in
            let primary = try await servers.primary(of: "job")
            let replica = try #require(try await servers.replicas(of: primary).first)
            // A cluster lists a replica only once it has reported some data.
            try await waitUntil("a listed replica") {
                let nodes = try await primary.command(["CLUSTER", "SLOTS"]).items.flatMap(\.items)
                return kind == .sentinel || nodes.contains { $0.items.contains(.integer(replica.port)) }
            }
            try await replica.pause()
            defer { replica.resume() }
            try await primary.must("CLIENT", "KILL", "TYPE", "replica")
            let hasRun = Shared(false)
            try await withClient(servers.url, "&replica-timeout=100ms") { client in
                async let job: Void = Write.mark.make(client) { hasRun.withLock { $0 = true } }
                try await waitUntil("retries") { try await primary.calls("wait") >= 4 || hasRun.withLock { $0 } }
                #expect(!hasRun.withLock { $0 })
                replica.resume()
                try await job
            }
            #expect(hasRun.withLock { $0 })
        }
    }

    @Test func `A failed snapshot is retried, and a lasting failure says that the slot may be used up`() async throws {
        try await TestRedisServer.with(.system, .init(persistence: .stock)) { server in
            // No snapshot can be renamed to a folder.
            let folder = server.process.dataFolder + "/dump.rdb"
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            try await withClient(server.url) { client in
                await expectError("storeFailed", saying: "its snapshots fail", "the slot may be used up") {
                    try await Write.mark.make(client) { Issue.record("the work has begun") }
                }
            }
            #expect(try await server.info("rdb_saves") == "3")
            try await server.must("CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
            try await withClient(server.url, "&prefix=other:") { client in
                await expectError("storeFailed", saying: "its snapshots fail") {
                    try await Write.outcome.make(client) { Issue.record("the work has begun") }
                }
            }
            try await StoreKind.redis.diagnose(server.url + TestRedisServer.longTimeouts, ttl: .seconds(300))
                .expect(.warning, "persistence", saying: "has failed")
            try await server.kill()
        }
    }

    @Test func `Notes survive volatile eviction, and what could be evicted is refused`() async throws {
        try await TestRedisServer.with(.system, RestartGraceTests.Loss.eviction.options) { server in
            try await withClient(server.url) { client in
                for write in [Write.mark, .sequence] { try await write.make(client) }
                try await server.evictAll()
                for write in [Write.mark, .sequence] { #expect(try await write.isRemembered(client)) }
                for write in [Write.detachedLease, .minimumHold] {
                    await expectError("storeFailed", saying: "noeviction") { try await write.make(client) }
                }
                try await server.must("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
                await expectError("storeFailed", saying: "allkeys-lru") { try await Write.sequence.make(client) }
            }
        }
    }

    @Test func `The documented user runs jobs with an append-only file, and is told so without one`() async throws {
        try await TestRedisServer.with(.valkey9, .init(persistence: .stock)) { server in
            let rights = try DocumentedRights.recommended().split(separator: " ").map(String.init)
            try await server.command(["ACL", "SETUSER", "locks", "on", ">secret"] + rights)
            try await withClient("redis://locks:secret@\(server.address)", "&prefix=app:") { client in
                await expectError("storeFailed", saying: "appendonly yes") { try await Write.mark.make(client) }
                try await server.must("CONFIG", "SET", "appendonly", "yes")
                try await Write.mark.make(client)
            }
            try await withClient(server.url) { try await Write.mark.make($0) }
            #expect(try await server.calls("waitaof") > 0)
        }
    }
}
