import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite struct LeavingTests {
    /// How long leaving may take on a busy machine: two seconds, and slack. It has to stay below the 5 s after
    /// which a client gives up on a silent connection.
    private static let limit = Duration.seconds(4)

    @Test(arguments: [true, false])
    func `A waiter leaves a server that does not answer within two seconds`(_ isCancelled: Bool) async throws {
        try await TestRedisServer.with { server in
            let service = LockService(try RedisStore(server.url))
            let obstacle = LockService(try RedisStore(server.url))
            let held = try await obstacle.lock("job").acquire()
            let waiter = try await service.lock("job").queue(timeout: isCancelled ? nil : .seconds(2))
            try await server.pause()
            if !isCancelled { try await Task.sleep(for: .seconds(2)) }
            let start = ContinuousClock.now
            if isCancelled { waiter.cancel() }
            await #expect(throws: (any Error).self) { try await waiter.value }
            await service.close()
            #expect(ContinuousClock.now - start < Self.limit)
            #expect(held.state != .released)
            await obstacle.close()
            #expect(ContinuousClock.now - start < Self.limit * 2)
            server.resume()
        }
    }

    @Test func `A claim for which nothing was ever sent needs no withdrawal`() async throws {
        try await TestRedisServer.with { server in
            let store = try RedisStore(server.url)
            var configuration = LockConfiguration()
            configuration.cleanupTimeout = waitTimeout
            let service = LockService(store, configuration: configuration)
            await (try await service.lock("job").acquire()).release()
            try await server.stop()
            try await waitUntil("the end of the connection") { try store.client.current == nil }
            let request = try RedisScene.request(.until(store.clock.now.advanced(by: .milliseconds(300))))
            await #expect(throws: LockError.self) { try await store.acquire(request) }
            // A withdrawal that needed the server would throw.
            try #require(try await store.release(request.claim) == .notFound)
            await #expect(throws: LockError.self) { try await service.lock("job").acquire(timeout: .milliseconds(300)) }
            #expect(store.allClaims.isEmpty)
            await service.close()
        }
    }

    @Test(arguments: ["evalsha", "eval"])
    func `A server that knows no scripts says so in a sentence, without a retry`(_ command: String) async throws {
        let options = TestRedisServer.Options(arguments: ["--rename-command", command, ""])
        try await TestRedisServer.with(.system, options) { server in
            let store = try RedisStore(server.url + TestRedisServer.noPause)
            let service = LockService(store)
            let error = await LockError.thrown { try await service.lock("job").tryAcquire() }
            await service.close()
            let text = "\(error as Any)"
            #expect(text.contains("does not know the command \(command.uppercased())"), "\(text)")
            #expect(!text.contains("args"), "\(text)")
            // It is asked once: there is nothing to withdraw.
            #expect(try await server.info("errorstat_ERR") == "count=1")
            #expect(store.allClaims.isEmpty)
        }
    }

    @Test func `A server that wants replicas says so without waiting for them`() async throws {
        let options = TestRedisServer.Options(arguments: ["--min-replicas-to-write", "1"])
        try await TestRedisServer.with(.system, options) { server in
            let service = LockService(try RedisStore(server.url + TestRedisServer.unreachedTimeouts))
            let request = Task { try await service.lock("job").acquire() }
            let error = await LockError.thrown { try await request.valueOrTimeout() }
            await service.close()
            let text = "\(error as Any)"
            #expect(text.contains("too few replicas") && !text.contains("user_script"), "\(text)")
        }
    }

    @Test func `A password that is changed ends waits, and is the reason that a loss names`() async throws {
        try await TestRedisServer.with(.system, .init(password: "old")) { server in
            let service = RedisScene.makeService(try RedisStore("redis://:old@\(server.address)"), ttl: .seconds(4))
            let lease = try await service.lock("job").acquire()
            let waiter = try await service.lock("job").queue(timeout: nil)
            let admin = try await server.connect()
            try await admin.command(["CONFIG", "SET", "requirepass", "new"])
            try await admin.command(["CLIENT", "KILL", "TYPE", "pubsub", "SKIPME", "yes"])
            await expectError("denied") { try await waiter.value }
            try await waitUntil("the loss") { lease.loss != nil }
            #expect(lease.loss?.denial?.contains("password is wrong") == true, "\(lease.state)")
            try await admin.command(["CONFIG", "SET", "requirepass", "old"])
            await service.close()
        }
    }
}
