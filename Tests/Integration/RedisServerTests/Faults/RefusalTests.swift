import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

@Suite struct RefusalTests {
    /// Expects that the bare store for a port refuses a lock without waiting for a timeout.
    private func expectRefusal(at port: Int, _ kind: String, saying words: String) async throws {
        let store = try RedisStore("redis://127.0.0.1:\(port)" + TestRedisServer.unreachedTimeouts)
        let request = Task { try await store.acquire(RedisScene.request(.none)) }
        await expectError(kind, saying: words) { try await request.valueOrTimeout() }
        await store.close()
    }

    @Test func `A port without a server is reported at once`() async throws {
        try await expectRefusal(at: Descriptors.freePort(), "unreachable", saying: "refused")
    }

    @Test func `A server that is no Redis server is reported at once, in words`() async throws {
        try await FakeServer.with(reply: "HTTP/1.1 400 Bad Request\r\nServer: x\r\n\r\n") { port in
            try await expectRefusal(at: port, "unreachable", saying: "not Redis protocol")
        }
    }

    @Test func `A server without RESP3 is refused`() async throws {
        try await FakeServer.with(reply: "-ERR unknown command 'HELLO'\r\n") { port in
            try await expectRefusal(at: port, "unsupported", saying: "HELLO 3")
        }
    }

    @Test func `A server that accepts connections and sends nothing is given up in time`() async throws {
        try await FakeServer.with(reply: "") { port in
            let store = try RedisScene.makeStore(port: port)
            await expectError("unreachable") { try await store.acquire(RedisScene.request()) }
            await store.close()
        }
    }

    @Test func `A request waits for a server that loads its data`() async throws {
        try await RedisScene.with(.system, .init(persistence: .snapshots)) { scene in
            try await scene.server.command(["DEBUG", "POPULATE", "300", "key", "1500"])
            try await scene.server.command(["CONFIG", "SET", "rdbcompression", "no"])
            try await scene.server.command([
                "CONFIG", "SET", "key-load-delay", "10000", "loading-process-events-interval-bytes", "1024",
            ])
            let admin = try await scene.server.connect()
            try admin.send(["DEBUG", "RELOAD"])
            try await waitUntil("a server that is loading") { try await scene.server.info("loading") == "1" }
            let store = try RedisScene.makeStore(port: scene.server.port, timeout: .seconds(1))
            let end = store.clock.now.advanced(by: .seconds(1))
            await expectError("unreachable", saying: "LOADING") {
                try await store.acquire(RedisScene.request(.until(end)))
            }
            await store.close()
            let lease = try await scene.otherLock.acquire(timeout: waitTimeout)
            #expect(await lease.release() == .released)
            try await scene.server.command(["FLUSHALL"])
        }
    }

    @Test func `A replica is refused`() async throws {
        try await TestRedisServer.withPair { primary, replica in
            let store = try RedisStore(replica.url)
            await expectError("unreachable", saying: "read-only replica") {
                try await store.acquire(RedisScene.request(.none))
            }
            await store.close()
        }
    }

    @Test func `A primary becomes a replica while a lock is held and waited for, and its former replica takes over`()
        async throws
    {
        try await RedisScene.with(ttl: .seconds(5)) { scene in
            try await scene.server.withReplica { replica in
                let lease = try await scene.lock.acquire()
                let waiter = try await scene.lock.queue()
                try await replica.waitUntilCaughtUp(with: scene.server)
                try await replica.promote()
                try await scene.server.follow(replica.port)
                scene.proxy.redirect(to: replica)
                try await waitUntil("a beat on the new primary") {
                    try await replica.info("cmdstat_evalsha")?.isEmpty == false
                }
                // The lease and the waiters have moved to the other server.
                #expect(lease.loss == nil)
                #expect(await lease.release() == .released)
                try await waiter.turn(after: lease)
                try await replica.waitUntilEmpty()
            }
        }
    }

    @Test func `A server without memory grants no lock, but takes locks back`() async throws {
        try await RedisScene.with(ttl: longLease) { scene in
            let alone = try await scene.service.lock("alone").acquire()
            let wanted = try await scene.service.lock("wanted").acquire()
            let waiter = try await scene.other.lock("wanted").queue()
            try await scene.server.command(["CONFIG", "SET", "maxmemory", "1"])
            await expectError("storeFailed", saying: "raise maxmemory") {
                try await scene.service.lock("c").tryAcquire()
            }
            #expect(await alone.release() == .released)
            #expect(await wanted.release() == .released)
            try await waiter.turn(after: wanted)
            #expect(try await scene.remains().isEmpty)
            try await scene.server.command(["CONFIG", "SET", "maxmemory", "0"])
            try await scene.expectHealthy()
        }
    }

    @Test func `A server without room for another client is reported`() async throws {
        try await RedisScene.with(isConnected: false) { scene in
            try await scene.server.command(["CONFIG", "SET", "maxclients", "4"])
            var others: [PlainConnection] = []
            for _ in 0..<4 { others.append(try await scene.server.connect()) }
            // The reason of the server can get lost, since it closes the connection without reading the request.
            try await waitUntil("the reason") {
                let text = await expectError("unreachable") { try await scene.store.acquire(RedisScene.request(.none)) }
                return text.contains("max number of clients")
            }
            // The same while the login waits for its password.
            var configuration = try RedisConfiguration(url: "redis://\(scene.server.address)")
            configuration.credentials = ServerCredentials(timeout: .seconds(600)) {
                try await Task.sleep(for: .seconds(600))
                return "never"
            }
            _ = try await closing(LockService(try RedisStore(configuration))) { locks in
                await expectError("unreachable", saying: "max number of clients") { try await locks.list() }
            }
            others.removeAll()
            try await scene.expectHealthy()
        }
    }

    @Test func `A server that cannot save its data is reported`() async throws {
        try await RedisScene.with(.system, .init(persistence: .snapshots)) { scene in
            let lease = try await scene.lock.acquire()
            try await scene.server.command(["CONFIG", "SET", "dbfilename", "no-such-file"])
            try await scene.server.breakSaving()
            await expectError("storeFailed", saying: "cannot save") { try await scene.service.lock("b").tryAcquire() }
            try await waitUntil("the loss") { lease.loss != nil }
            #expect(lease.loss?.description.contains("refused to renew it: it refuses writes") == true)
            try await scene.server.command(["CONFIG", "SET", "stop-writes-on-bgsave-error", "no"])
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }
}
