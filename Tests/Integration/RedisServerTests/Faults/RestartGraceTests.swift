import Testing

@testable import DistributedLocks
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The option `restart-grace`. A restarted Redis server may have forgotten locks whose holders still work, so it must
/// grant nothing for the grace, and no lease may be longer than the grace.
///
/// The mark is the key that records when a grace began; if it is missing, the server may have lost its data. A token is
/// the server's time of its grant in microseconds, so these tests need no clock of their own. `unguarded` clients lack
/// the option. A detached lease has no process, and a step is work that runs under one.
@Suite struct RestartGraceTests {
    private static let grace = Duration.seconds(4)
    private static let mark = "{dlock-restart}:dlock:note"

    private func client(_ url: String, grace: String = "4s", ttl: Duration = Self.grace) throws -> LockService {
        var configuration = LockConfiguration()
        configuration.logger = .quiet
        configuration.ttl = ttl
        let store = try RedisStore(url + TestRedisServer.longTimeouts + "&restart-grace=\(grace)", logger: .quiet)
        return LockService(store, configuration: configuration)
    }

    /// Expects that the token was issued at least one grace after the server time `time`.
    private func expectGrace(between time: Int64, and token: FencingToken, at place: SourceLocation = #_sourceLocation)
    {
        #expect(.microseconds(Int64(token.rawValue) - time) >= Self.grace, sourceLocation: place)
    }

    @Test(arguments: ServerKind.allCases)
    func `A server that restarts empty grants nothing for the grace`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind) { server in
            try await closing(all: (0..<3).map { _ in try client(server.url) }) { clients in
                let lease = try await clients[0].lock("job").acquire()
                let line = ServingLine("job")
                for number in 0..<4 { try await line.join(clients[1 + number % 2], number, ttl: Self.grace) }
                let time = try await server.time()
                try await server.kill()
                try await server.restart(keepingData: false)
                let turns = try await line.finish()
                expectGrace(between: time, and: try #require(turns.first).token)
                #expect(!lease.state.isValid)
            }
            try await server.expectClean(["job"])
        }
    }

    @Test func `An old mark does not shorten the grace of a server that has just started`() async throws {
        try await TestRedisServer.with { server in
            try await server.must("SET", Self.mark, "1")
            try await closing(try client(server.url, grace: "1h")) { client in
                let lease = try await client.lock("job").tryAcquire()
                #expect(lease == nil)
            }
        }
    }

    @Test func `A replica of an emptied primary waits too, despite its uptime`() async throws {
        try await TestRedisServer.withPair { primary, replica in
            try await closing(try client(primary.url)) { try await $0.lock("job").withLock { _ in } }
            try await replica.waitUntilCaughtUp(with: primary)
            try await primary.kill()
            try await primary.restart(keepingData: false)
            try await waitUntil("the resync") { try await replica.command(["EXISTS", Self.mark]) == .integer(0) }
            try await replica.promote()
            let time = try await replica.time()
            try await closing(try client(replica.url)) { client in
                expectGrace(between: time, and: try await client.lock("job").withLock { $0.fencingToken })
            }
        }
    }

    @Test func `Renewals continue, but hand-overs and upgrades wait`() async throws {
        try await TestRedisServer.withClients(1, freeing: []) { server, unguarded in
            let writer = try await unguarded[0].lock("job").acquire().detach(ttl: .seconds(600))
            let reader = try await unguarded[0].readWriteLock("table").read.acquire().detach(ttl: .seconds(600))
            try await closing(try client(server.url, grace: "1h", ttl: longLease)) { client in
                // Unlike the public call, this does not wait for the grace.
                let attached = try await client.attach(reader, isBorrowed: false)
                #expect(try await !attached.tryUpgrade())
                #expect(try await client.readWriteLock("table").read.tryAcquire() == nil)
                #expect(await attached.release() == .released)

                let waiter = try await client.lock("job").queue(timeout: nil)
                try await client.release(writer)
                #expect(try await server.command(["EXISTS", "job"]) == .integer(0))
                waiter.cancel()
                await waiter.result.expectCancelled()
            }
        }
    }

    @Test func `A step under a lease from a snapshot waits, and its cancellation leaves the lease held`() async throws {
        try await TestRedisServer.withClients(1, freeing: []) { server, unguarded in
            let lease = try await unguarded[0].lock("job").acquire().detach(ttl: longLease)
            try await server.must("SAVE")
            try await unguarded[0].release(lease)
            try await server.kill()
            try await server.start()
            try await closing(try client(server.url, grace: "1h")) { client in
                for attaches in [true, false] {
                    try await server.must("DEL", Self.mark)
                    let step = Task {
                        if attaches {
                            _ = try await client.attach(lease)
                        } else {
                            try await client.withLease(lease) { _ in }
                        }
                    }
                    try await waitUntil("the mark") { try await server.command(["EXISTS", Self.mark]) == .integer(1) }
                    step.cancel()
                    await #expect(throws: CancellationError.self) { try await step.value }
                }
            }
            #expect(try await server.command(["EXISTS", "job"]) == .integer(1))
        }
    }

    @Test func `A clock that is set back to before the start costs one grace`() async throws {
        let clock = try await blocking { try FakeClock() }
        try clock.set(ahead: .seconds(86_400))
        try await TestRedisServer.with(.system, TestRedisServer.Options(clock: clock)) { server in
            try await closing(try client(server.url, grace: "1h")) { client in
                func isGranted(withClockAhead seconds: Int) async throws -> Bool {
                    try clock.set(ahead: .seconds(seconds))
                    let lock = try client.lock("job", options: LockOptions(ttl: longLease))
                    return try await lock.withLockIfAvailable { _ in true } ?? false
                }
                #expect(try await !isGranted(withClockAhead: 86_400))
                #expect(try await !isGranted(withClockAhead: 0))
                #expect(try await isGranted(withClockAhead: 3_700))
                #expect(try await isGranted(withClockAhead: 86_400), "the clock passes the start again")

                // Version 0.4.0 reads the first 16 bytes of the mark as a number.
                let readByVersion040 = try await server.command(["GETRANGE", Self.mark, "0", "15"])
                #expect(readByVersion040.text.flatMap { Int64($0) } != nil)

                try await server.must("SAVE")
                try await server.kill()
                try await server.start()
            }
            try await closing(try client(server.url, grace: "1h")) { client in
                let lease = try await client.lock("job").tryAcquire()
                #expect(lease == nil, "a restart still counts")
            }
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

    @Test func `A request that does not wait fails with the reason, and the mark is no lock`() async throws {
        try await TestRedisServer.with { server in
            try await closing(try client(server.url, grace: "1h&prefix=app:")) { client in
                let error = await #expect(throws: LockError.self) { try await client.lock("a").acquire(timeout: .zero) }
                #expect(error?.description.contains("the restart grace, which ends in") == true)
                let locks = try await client.list()
                #expect(locks.isEmpty)
            }
        }
    }

    @Test func `No lease may outlast the grace`() async throws {
        func expectRefusal(_ body: () async throws -> some Any) async {
            let error = await #expect(throws: LockError.self) { _ = try await body() }
            #expect(error?.description.contains("is longer than restart-grace (4") == true)
        }
        try await TestRedisServer.withClients(1) { server, unguarded in
            let long = Duration.seconds(600)
            let detached = try await unguarded[0].lock("other").acquire().detach(ttl: long)
            try await closing(try client(server.url)) { client in
                await expectRefusal { try await client.lock("job", options: LockOptions(ttl: long)).acquire() }
                await expectRefusal { try await client.lock("job", options: LockOptions(holdAtLeast: long)).acquire() }
                await expectRefusal { try await client.attach(detached) }
                await expectRefusal { try await client.renew(detached) }
                let lease = try await client.lock("job").acquire()
                await expectRefusal { try await lease.detach(ttl: long) }
                await lease.release()
            }
        }
    }

    @Test func `A server that hides its uptime is refused, also by the doctor`() async throws {
        try await TestRedisServer.with { server in
            try await server.must("ACL", "SETUSER", "alice", "on", ">sesame", "~*", "&*", "+@all", "-info")
            let url = "redis://alice:sesame@\(server.address)"
            try await closing(try client(url)) { client in
                let error = await #expect(throws: LockError.self) { try await client.lock("job").acquire() }
                #expect(error?.description.contains("give the user +info") == true)
            }
            let options = TestRedisServer.longTimeouts + "&restart-grace=1h"
            try await StoreKind.redis.diagnose(url + options, ttl: .seconds(300))
                .expect(.unfit, "restart-grace", saying: "uptime")
            let findings = try await StoreKind.redis.diagnose(server.url + options, ttl: .seconds(300))
            #expect(findings.problems == ["warning restart-grace"], "\(findings.text)")
            try await StoreKind.redis.diagnose(server.url + options, ttl: .seconds(7_200))
                .expect(.unfit, "lease", saying: "restart-grace")
        }
    }

    /// A cluster has a mark for each hash slot.
    @Test func `In a cluster one request starts the grace of all slots`() async throws {
        try await TestRedisCluster.with { cluster in
            try await closing(try client(cluster.url)) { client in
                let time = try await cluster.servers[0].time()
                expectGrace(between: time, and: try await client.lock("job").withLock { $0.fencingToken })
                await (client.store as? RedisStore)?.calls.restartGuard?
                    .finish(until: client.clock.now.advanced(by: .seconds(300)))
                var marks = 0
                for server in cluster.servers where try await server.info("role") == "master" {
                    let count = "return #redis.call('KEYS', 'dlock-restart*')"
                    marks += try await server.command(["EVAL", count, "0"]).number ?? 0
                }
                #expect(marks == HashSlot.all.count)
            }
        }
    }

    @Test func `In a cluster one request replaces all marks from before the start`() async throws {
        try await TestRedisCluster.withPrimaries(1) { cluster in
            let forEachMark = "local count = 0 for _, key in ipairs(redis.call('KEYS', 'dlock-restart*')) do"
            let makeOld = "if redis.call('GETSET', key, '1') ~= '1' then count = count + 1 end end return count"
            for _ in 1...2 {
                try await closing(try client(cluster.url, grace: "1h")) { client in
                    let lease = try await client.lock("job").tryAcquire()
                    #expect(lease == nil)
                }
                let newMarks = try await cluster.servers[0].command(["EVAL", "\(forEachMark) \(makeOld)", "0"])
                #expect(newMarks.number == HashSlot.all.count)
            }
        }
    }

    @Test(arguments: [
        "redis://db?restart-grace=0s", "redis://db?restart-grace=2d", "redis://db?restart-grace=soon",
        "redis+cluster://db?restart-grace=30s&prefix=%7Bapp",
    ])
    func `An unusable restart-grace in a URL is refused`(_ url: String) {
        let error = #expect(throws: LockError.self) { try RedisConfiguration(url: url) }
        #expect(error?.description.contains("restart-grace") == true)
    }
}
