import DistributedLocks
import HistoryChecking
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite struct ForgottenWaiterTests {
    private let keys: LockKeys

    init() throws { keys = try LockKeys(LockName(RedisScene.name), prefix: "") }

    /// Lets one client hold the lock and another one wait for it, with a heartbeat each second.
    private func holdAndWait(_ meanwhile: (TestRedisServer) async throws -> Void) async throws {
        try await RedisScene.with { scene in
            let holder = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue()
            try await meanwhile(scene.server)
            #expect(await holder.release() == .released)
            try await waiter.turn(after: holder)
        }
    }

    @Test func `A waiter that asks again and is granted the lock twice keeps it`() async throws {
        try await RedisScene.with(ttl: longLease) { scene in
            try await scene.server.command(["SET", RedisScene.name, "theirs"])
            let waiter = try await scene.lock.queue()
            // The server forgets the waiters.
            try await scene.server.command(["DEL", keys.clients, keys.queue])
            try await scene.server.command(["DEL", RedisScene.name])
            let lease = try await waiter.value
            for _ in 0..<50 {
                try #require(
                    try await scene.other.status(of: RedisScene.name).holders.first?.token == lease.fencingToken
                )
            }
            #expect(try await scene.otherLock.tryAcquire() == nil)
            #expect(lease.state == .held)
            try await scene.finish(lease)
        }
    }

    @Test func `A waiter of which only the place in the queue is left joins again, and nothing stays for ever`()
        async throws
    {
        try await holdAndWait { server in
            try await server.command(["DEL", keys.clients])
            // What the waiter wants, and its heartbeat.
            try await waitUntil("the next heartbeat") {
                try await server.command(["HLEN", keys.clients]).number == 2
            }
            #expect(try await server.command(["PTTL", keys.clients]).number ?? 0 > 0)
        }
    }

    @Test func `The queue lasts as long as its waiters confirm that they wait, also if no other one joins`()
        async throws
    {
        try await holdAndWait { server in
            // As if the waiter had joined some seconds ago; the keys outlast this test.
            for key in [keys.queue, keys.clients] { try await server.command(["PEXPIRE", key, "50000"]) }
            try await waitUntil("the next heartbeat") {
                for key in [keys.queue, keys.clients] {
                    let remaining = try await server.command(["PTTL", key]).number ?? 0
                    // After an expiry the waiter would join again, with new keys.
                    try #require(remaining > 5_000)
                    guard remaining > 55_000 else { return false }
                }
                return true
            }
        }
    }

    @Test func `Many waiters that ask again get the lock one after the other, each alone`() async throws {
        try await RedisScene.with(ttl: longLease) { scene in
            let history = LockHistory()
            for round in 0..<5 {
                let obstacle = try await scene.otherLock.acquire()
                try await withThrowingTaskGroup { group in
                    for _ in 0..<12 {
                        group.addTask {
                            let id = history.ask(process: "p", name: RedisScene.name)
                            try await scene.lock.withLock(timeout: waitTimeout) { lease in
                                history.grant(id, lease)
                                await Task.yield()
                                #expect(lease.state == .held, "round \(round)")
                                history.release(id)
                            }
                            history.record(.released(id))
                        }
                    }
                    try await scene.waitUntilQueued(12)
                    try await scene.server.command(["FLUSHALL"])
                    try await waitUntil("the loss") { obstacle.loss != nil }
                    try await group.waitForAll()
                }
                await obstacle.release()
            }
            history.finish()
            #expect(history.violations.isEmpty, "\(history.timeline)")
            #expect(history.grants == 60)
            try await scene.expectHealthy()
        }
    }
}
