import DistributedLocksTesting
import Testing

@testable import DistributedLocks
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// A Redis server may forget locks whose holders still work. It then *pauses*: it grants nothing for the restart grace.
///
/// A token is the server's time of its grant in microseconds, so these tests need no clock of their own. `unguarded`
/// clients have no grace. A detached lease has no process, and a step is work that runs under one.
@Suite struct RestartGraceTests {
    private static let grace = Duration.seconds(2)
    private static let timeouts = TestRedisServer.longTimeoutsWithGrace

    private func client(_ url: String, grace: String? = "2s", log: WarningLog? = nil) throws -> LockService {
        let option = grace.map { "&restart-grace=\($0)" } ?? ""
        return LockService.quiet(try RedisStore(url + Self.timeouts + option, logger: log?.logger ?? .quiet))
    }

    /// Expects that the client gets the lock at least one grace after the server time `time`.
    private func expectGrace(after time: Int64, _ client: LockService, at place: SourceLocation = #_sourceLocation)
        async throws
    {
        // On a busy machine, a lease of one grace can end before its first renewal.
        try await waitForSuccess(of: "a grant") {
            let lease = try await client.lock("job").acquire()
            await lease.release()
            #expect(.microseconds(Int64(lease.fencingToken.rawValue) - time) >= Self.grace, sourceLocation: place)
        }
    }

    private func expectPause(
        _ words: String,
        at place: SourceLocation = #_sourceLocation,
        _ body: () async throws -> some Any
    )
        async
    {
        let error = await #expect(throws: LockError.self, sourceLocation: place) { _ = try await body() }
        #expect(error?.cause == .paused && error?.isConflict == false, "\(error as Any)", sourceLocation: place)
        #expect(error?.description.contains(words) == true, "\(error as Any)", sourceLocation: place)
    }

    enum Loss: CaseIterable {
        case emptyRestart, snapshot, flush, eviction, promotion

        var words: String {
            switch self {
            case .emptyRestart, .snapshot: "it has re"
            case .flush: "it has been emptied"
            case .eviction: "it has evicted keys"
            case .promotion: "in a failover"
            }
        }

        var options: TestRedisServer.Options {
            let limit = ["--maxmemory", "1gb", "--maxmemory-policy", "volatile-lru"]
            return .init(persistence: self == .snapshot ? .stock : .none, arguments: self == .eviction ? limit : [])
        }

        func happen(on server: TestRedisServer) async throws {
            switch self {
            case .emptyRestart: try await server.restart(keepingData: false)
            case .snapshot:
                try await server.must("SAVE")
                try await server.kill()
                try await server.start()
            case .flush: try await server.must("FLUSHALL")
            case .eviction: try await server.evictAll()
            case .promotion:
                try await server.follow(1)
                try await server.promote()
                try await server.must("CLIENT", "KILL", "TYPE", "pubsub")
            }
        }
    }

    @Test(arguments: sized([ServerKind.redis6, .valkey9], soak: ServerKind.allCases), Loss.allCases)
    func `After a loss a connected client and a new one get no lock, and the reason`(_ kind: ServerKind, _ loss: Loss)
        async throws
    {
        try await TestRedisServer.with(kind, loss.options) { server in
            try await closing(all: (0..<2).map { _ in try client(server.url, grace: "1h") }) { clients in
                try await clients[0].warmUp()
                try await loss.happen(on: server)
                try await waitForSuccess(of: "a connection") { _ = try await clients[0].status(of: "job") }
                for client in clients {
                    await expectPause(loss.words) { try await client.lock("job").tryAcquire() }
                    await expectPause(loss.words) {
                        try await client.readWriteLock("a").read.acquire(timeout: .seconds(600))
                    }
                }
                #expect(try await server.command(["EXISTS", "job", "a"]) == .integer(0))
                #expect(try await clients[0].list().isEmpty)
            }
        }
    }

    @Test(arguments: Loss.allCases)
    func `A waiter gets the lock one grace after a loss, and says once why`(_ loss: Loss) async throws {
        try await TestRedisServer.with(.system, loss.options) { server in
            try await server.fillCache(keys: 1)
            let time = try await server.time()
            try await loss.happen(on: server)
            let log = WarningLog()
            try await closing(try client(server.url, log: log)) { try await expectGrace(after: time, $0) }
            await waitForLogMessages()
            // A slow machine may have missed the pause of a restart.
            #expect(log.all.count { $0.contains("grants no lock") } <= 1)
            if [.flush, .eviction, .promotion].contains(loss) { #expect(log.all.contains { $0.contains(loss.words) }) }
        }
    }

    @Test func `A client with a short grace does not shorten the pause of another, nor hand it a lock to work under`()
        async throws
    {
        try await TestRedisServer.with { server in
            try await server.must("FLUSHALL")
            try await closing(all: ["1h", "100ms", "off"].map { try client(server.url, grace: $0) }) { clients in
                try await waitForSuccess(of: "a grant") { try await clients[1].lock("other").acquire().release() }
                let lease = try await clients[2].acquire("job", ttl: longLease)
                let waiter = try await clients[0].lock("job").queue(timeout: nil)
                await lease.release()
                #expect(try await server.command(["EXISTS", "job"]) == .integer(1))
                await expectPause("emptied") { try await clients[0].lock("other").tryAcquire() }
                waiter.cancel()
                await waiter.result.expectCancelled()
            }
            try await server.waitUntilEmpty()
        }
    }

    @Test func `A hand-over by a client without a grace does not hide an eviction`() async throws {
        try await TestRedisServer.with(.system, Loss.eviction.options) { server in
            try await closing(all: ["1h", "off"].map { try client(server.url, grace: $0) }) { clients in
                let lease = try await clients[1].acquire("job", ttl: longLease)
                let waiter = try await clients[0].lock("job").queue(timeout: .seconds(600))
                // Only the other program's key is evicted.
                for key in try await server.keys() { try await server.must("PERSIST", key) }
                try await server.fillCache(keys: 1)
                try await server.evictAll()
                await lease.release()
                await expectPause("evicted") { try await waiter.value }
            }
        }
    }

    @Test func `A server that keeps evicting ends a wait`() async throws {
        try await TestRedisServer.with(.system, Loss.eviction.options) { server in
            try await closing(try client(server.url, grace: "1s")) { client in
                let error = Shared<LockError?>(nil)
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask {
                        try await waitUntil("the error") {
                            try await server.fillCache(keys: 1)
                            try await server.evictAll()
                            try await Task.sleep(for: .milliseconds(100))
                            return error.withLock { $0 } != nil
                        }
                    }
                    try await waitUntil("a failed wait") {
                        do {
                            try await client.lock("job").acquire().release()
                        } catch let failure as LockError where failure.cause == .evicting {
                            error.withLock { $0 = failure }
                        } catch LockError.storeFailed, LockError.lost {
                            // The server was full for a moment.
                        }
                        return error.withLock { $0 } != nil
                    }
                    try await group.waitForAll()
                }
                #expect(error.withLock { $0 }?.description.contains("noeviction") == true)
            }
        }
    }

    @Test func `A new server pauses for 3 s only for a direct client, and only if no other machine can reach it`()
        async throws
    {
        try await TestRedisServer.with(.system, .init(isNew: true)) { server in
            // A time in the future counts as the present, so each pause has its whole length.
            func pause(at url: String) async throws -> Duration? {
                let mark = try await server.command(["GET", TestRedisServer.mark]).text ?? ""
                let now = try await server.time() / 1_000 + 3_600_000
                try await server.must("SET", TestRedisServer.mark, "\(now)" + mark.drop(while: \.isNumber))
                return try await closing(try client(url, grace: nil)) {
                    try await $0.facets?.pause(of: LockName("job"))?.remaining
                }
            }
            try await closing(try client(server.url, grace: nil)) { client in
                _ = try await client.status(of: "job")
                #expect(try await server.command(["DBSIZE"]) == .integer(0), "reading writes no mark")
                // A try waits for such a short pause.
                #expect(try await client.lock("job").tryAcquire()?.release() == .released)
            }
            let short = Duration.milliseconds(3_100)
            for url in [server.url, "redis+unix://\(server.socketPath)"] {
                #expect(try await pause(at: url) ?? .zero < short)
            }
            try await RedisProxy.with(server) { proxy in
                let pause = try await pause(at: "redis://\(proxy.address)")
                #expect(pause ?? .zero > short)
            }
            try await server.must("ACL", "SETUSER", "default", "-config")
            #expect(try await pause(at: server.url) ?? .zero > short)
        }
    }

    @Test func `A client that knew another server pauses, however old this one is`() async throws {
        try await TestRedisServer.with { first in
            try await TestRedisServer.with { second in
                let url = "redis://\(first.address),\(second.address)"
                // Otherwise the client would refuse two unrelated primaries.
                try await second.pause()
                try await closing(try client(url, grace: "1h")) { client in
                    try await client.warmUp()
                    try await first.kill()
                    second.resume()
                    try await waitForSuccess(of: "a connection") { _ = try await client.status(of: "job") }
                    await expectPause("it has replaced another") { try await client.lock("job").tryAcquire() }
                }
            }
        }
    }

    @Test func `Holders keep their locks in a pause, but hand-overs and upgrades wait`() async throws {
        try await TestRedisServer.withClients(1, freeing: []) { server, unguarded in
            let writer = try await unguarded[0].lock("job").acquire().detach(ttl: .seconds(600))
            let reader = try await unguarded[0].readWriteLock("table").read.acquire().detach(ttl: .seconds(600))
            try await server.must("DEL", TestRedisServer.mark)
            try await closing(try client(server.url, grace: "1h")) { client in
                // Unlike the public call, this does not wait for the grace.
                let attached = try await client.attach(reader, isBorrowed: false)
                #expect(try await !attached.tryUpgrade())
                #expect(await attached.release() == .released)

                let waiter = try await client.lock("job").queue(timeout: nil)
                try await client.release(writer)
                #expect(try await server.command(["EXISTS", "job"]) == .integer(0))
                waiter.cancel()
                await waiter.result.expectCancelled()
            }
        }
    }

    @Test func `A step waits for a pause, and its cancellation leaves the lease held`() async throws {
        try await TestRedisServer.withClients(1, freeing: []) { server, unguarded in
            let lease = try await unguarded[0].lock("job").acquire().detach(ttl: longLease)
            try await server.must("DEL", TestRedisServer.mark)
            for attaches in [true, false] {
                let log = WarningLog()
                try await closing(try client(server.url, grace: "1h", log: log)) { client in
                    let step = Task {
                        if attaches {
                            _ = try await client.attach(lease)
                        } else {
                            try await client.withLease(lease) { _ in }
                        }
                    }
                    try await waitUntil("the pause") { !log.all.isEmpty }
                    step.cancel()
                    await #expect(throws: CancellationError.self) { try await step.value }
                }
            }
            #expect(try await server.command(["EXISTS", "job"]) == .integer(1))
        }
    }

    @Test func `A pool reports a pause, also behind a waiter`() async throws {
        try await TestRedisServer.with(.system, .init(isNew: true)) { server in
            try await closing(try client(server.url, grace: "1h")) { service in
                let pool = try PoolLocks(service, LockName("gpu"), resources: ["0", "1"], options: LockOptions())
                await expectPause("it is new") { try await pool.acquire(.none) }
                await expectPause("it is new") { try await pool.acquire(service.waitLimit(timeout: .seconds(600))) }
                let waiter = Task { try await pool.acquire(count: 2, .unlimited) }
                defer { waiter.cancel() }
                try await waitUntil("the waiter") { try await server.waiterCount("gpu:pool") == 1 }
                await expectPause("it is new") { try await pool.acquire(.none) }
            }
        }
    }

    @Test func `A clock that is set back costs at most one grace`() async throws {
        let clock = try await blocking { try FakeClock() }
        try clock.set(ahead: .seconds(86_400))
        try await TestRedisServer.with(.system, .init(isNew: true, clock: clock)) { server in
            func isPaused(withClockAhead seconds: Int) async throws -> Bool {
                try clock.set(ahead: .seconds(seconds))
                return try await closing(try client(server.url, grace: "1h")) {
                    try await $0.facets?.pause(of: LockName("job")) != nil
                }
            }
            let isPausedAtFirst = try await isPaused(withClockAhead: 86_400)
            #expect(isPausedAtFirst)
            #expect(try await isPaused(withClockAhead: 0))
            #expect(try await !isPaused(withClockAhead: 3_700))
            #expect(try await !isPaused(withClockAhead: 86_400), "the clock passes the start again")
        }
    }

    /// What the writer does after its upgrade. Each must reveal the loss.
    enum WriterStep: CaseIterable {
        case hold, downgrade, detach
    }

    @Test(arguments: WriterStep.allCases)
    func `A writer loses its lock if the server has lost its upgrade`(_ nextStep: WriterStep) async throws {
        try await TestRedisServer.withClients(1, freeing: []) { server, clients in
            let lease = try await clients[0].readWriteLock("table").read.acquire()
            // Saves the reader's keys, and puts them back after the upgrade, as a server would that has lost that
            // write.
            let keys = ["2", "table", "{table}:dlock:clients"]
            let save = "for _, key in ipairs(KEYS) do redis.call('COPY', key, 'old:' .. key) end return 1"
            let restore = "for _, key in ipairs(KEYS) do redis.call('RENAME', 'old:' .. key, key) end return 1"
            try #require(try await server.command(["EVAL", save] + keys) == .integer(1))
            try #require(try await lease.tryUpgrade())
            let detached = nextStep == .detach ? try await lease.detach() : nil
            try #require(try await server.command(["EVAL", restore] + keys) == .integer(1))
            if let detached {
                await expectError("lost") { try await clients[0].renew(detached) }
                await expectError("lost") { try await clients[0].attach(detached) }
            } else if nextStep == .downgrade {
                await expectError("lost") { try await lease.downgrade() }
            } else {
                try await waitUntil("the loss") { lease.loss == .removed }
            }
        }
    }

    @Test func `A holder relies on a long lease for one grace`() async throws {
        try await TestRedisServer.with { server in
            try await closing(try client(server.url, grace: "10m")) { client in
                let lease = try await client.acquire("job", ttl: .seconds(86_400))
                let end = try #require(lease.record.end)
                #expect(client.clock.now.duration(to: end) < .seconds(600))
                #expect(try await server.command(["TTL", "job"]).number ?? 0 > 80_000)
            }
        }
    }

    @Test func `Without INFO the mark alone decides, and the doctor says so`() async throws {
        try await TestRedisServer.with { server in
            try await server.must("ACL", "SETUSER", "alice", "on", ">sesame", "~*", "&*", "+@all", "-info")
            let url = "redis://alice:sesame@\(server.address)"
            try await server.must("SET", TestRedisServer.mark, "0 new 0 0 0 0")
            try await StoreKind.redis.diagnose(url + Self.timeouts, ttl: .seconds(300))
                .expect(.unseen, "restart-grace", saying: "only the loss of the server's mark")
            try await closing(try client(url, grace: "1h")) { client in
                try await client.warmUp()
                try await server.must("FLUSHALL")
                try await waitUntil("the pause") { (try? await client.lock("job").tryAcquire()?.release()) == nil }
                await expectPause("it has been emptied") { try await client.lock("job").tryAcquire() }
            }
            try await StoreKind.redis.diagnose(url + Self.timeouts + "&restart-grace=1h", ttl: .seconds(300))
                .expect(.warning, "restart-grace", saying: "emptied")
        }
    }

    @Test func `A cluster has one mark for each node, and only the emptied node pauses`() async throws {
        try await TestRedisCluster.withPrimaries(2) { cluster in
            try await closing(try client(cluster.url, grace: "1h")) { client in
                // `a` and `b` are on different nodes.
                try await cluster.primary(of: "b").must("FLUSHALL")
                await expectPause("emptied") { try await client.lock("b").tryAcquire() }
                try await client.lock("a").expectFree()
            }
            for server in cluster.servers {
                #expect(try await server.command(["KEYS", "dlock-server*"]).items.count == 1)
            }
        }
    }

    @Test func `A healthy server costs no round trip for its check`() async throws {
        try await TestRedisServer.with { server in
            for script in Script.all { try await server.command(["SCRIPT", "LOAD", script.source]) }
            try await RedisProxy.with(server) { proxy in
                let store = try RedisStore(
                    RedisConfiguration(url: "redis://\(proxy.address)" + Self.timeouts),
                    clock: ManualClock().leaseClock
                )
                let handshake = proxy.when(.holdReply) { $0.name == "HELLO" }
                try await closing(LockService.quiet(store)) { client in
                    async let first = client.lock("job").acquire().release()
                    try await handshake.happened()
                    try await waitUntil("the check in the handshake") { try await server.calls("evalsha") == 1 }
                    handshake.letGo()
                    _ = try await first
                    for _ in 0..<3 { try await client.lock("job").acquire().release() }
                }
                #expect(try await server.calls("evalsha") + server.calls("eval") == 1 + 4 * 2)
            }
        }
    }
}

extension TestRedisServer {
    /// Evicts all keys that the policy allows, and has room again afterwards.
    func evictAll() async throws {
        let before = try await info("evicted_keys")
        try await must("CONFIG", "SET", "maxmemory", "1")
        try await waitUntil("an eviction") { try await info("evicted_keys") != before }
        try await must("CONFIG", "SET", "maxmemory", "1gb")
    }
}
