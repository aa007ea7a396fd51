import DistributedLocks
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite struct StrangerTests {
    /// The changes that another client makes to a held key.
    static let deeds: [[String]] = [
        ["DEL", RedisScene.name], ["UNLINK", RedisScene.name], ["FLUSHALL"], ["FLUSHDB"],
        ["SET", RedisScene.name, "theirs"],
        ["RENAME", RedisScene.name, "elsewhere"], ["PEXPIRE", RedisScene.name, "-1"], ["APPEND", RedisScene.name, ""],
        ["GETDEL", RedisScene.name],
    ]

    @Test(arguments: deeds, ServerKind.allCases)
    func `A holder learns at once that another client has removed its lock`(_ deed: [String], _ kind: ServerKind)
        async throws
    {
        try await RedisScene.with(kind, ttl: longLease) { scene in
            // Nothing else can show it: the first renewal is far away.
            let lease = try await scene.lock.acquire()
            try await scene.waitFor(.renew)
            // The reply to this one comes after that to the watch.
            _ = try await scene.service.status(of: "other")
            try await scene.server.command(deed)
            if deed[0] == "APPEND" {
                // It has been touched, and is still ours.
                try await scene.waitFor(.renew, times: 2)
                _ = try await scene.service.status(of: "other")
                #expect(lease.state == .held)
                #expect(await lease.release() == .released)
            } else {
                try await waitUntil("the loss") { lease.loss == .removed }
                #expect(await lease.release() == .alreadyLost(.removed))
            }
            try await scene.server.command(["DEL", RedisScene.name, "elsewhere"])
            try await scene.expectHealthy()
        }
    }

    @Test func `A holder learns of the eviction of its key`() async throws {
        try await RedisScene.with(ttl: longLease) { scene in
            let lease = try await scene.lock.acquire()
            try await scene.waitFor(.renew)
            _ = try await scene.service.status(of: "other")
            try await scene.server.command(["CONFIG", "SET", "maxmemory-policy", "allkeys-random"])
            try await scene.server.command(["CONFIG", "SET", "maxmemory", "1"])
            try await scene.server.command(["GET", "anything"])
            try await scene.server.command(["CONFIG", "SET", "maxmemory", "0"])
            try await waitUntil("the loss") { lease.loss == .removed }
            await lease.release()
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test(arguments: ServerKind.allCases)
    func `The first waiter gets the lock after all keys were deleted`(_ kind: ServerKind) async throws {
        try await RedisScene.with(kind) { scene in
            let obstacle = try await scene.otherLock.acquire()
            let first = try await scene.lock.queue()
            let second = try await scene.lock.queue()
            try await scene.server.command(["FLUSHALL"])
            let one = try await first.value
            try await waitUntil("the loss") { obstacle.loss != nil }
            try await scene.waitUntilQueued(1)
            #expect(await one.release() == .released)
            let two = try await second.value
            #expect(two.fencingToken > one.fencingToken && one.fencingToken > obstacle.fencingToken)
            #expect(await two.release() == .released)
            await obstacle.release()
            try await scene.expectHealthy(after: two.fencingToken)
        }
    }

    @Test(arguments: ServerKind.allCases, [true, false])
    func `A claim that arrives leaves a lock whose key was deleted to the waiter before it`(
        _ kind: ServerKind,
        _ mayWait: Bool
    ) async throws {
        try await StoreScene.with(kind) { scene in
            let grant = try await scene.take(StoreScene.request(label: "first"), on: 0)
            let waiting = try StoreScene.request(label: "second")
            let waiter = try await scene.queue(waiting, on: 1)
            _ = try await scene.stores[2].status(of: waiting.claim.name)
            // No message reaches the waiter, and its next heartbeat is many seconds away.
            try await scene.server.command(["DEL", RedisScene.name])
            let end = scene.stores[2].clock.now.advanced(by: .seconds(1))
            let arriving = try StoreScene.request(waitLimit: mayWait ? .until(end) : .none)
            let contention = try #require(try await scene.stores[2].acquire(arriving).contention)
            #expect(contention.holders.map(\.label) == ["second"])
            let next = try await waiter.value
            #expect(next.token > grant.token)
            #expect(try await scene.stores[1].release(waiting.claim) == .removed)
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }

    @Test func `A waiter for a key of another type expires in time, and leaves nothing`() async throws {
        try await RedisScene.with { scene in
            try await scene.server.command(["HSET", RedisScene.name, "a", "1"])
            #expect(try await scene.lock.tryAcquire() == nil)
            await expectError("timedOut", saying: "a key of type hash") {
                try await scene.lock.acquire(timeout: .milliseconds(300))
            }
            let status = try await scene.service.status(of: RedisScene.name)
            #expect(status.holders.first?.holder.label == "a key of type hash" && status.waiters.isEmpty)
            #expect(try await scene.remains() == [RedisScene.name])
            #expect(try await scene.server.command(["HGET", RedisScene.name, "a"]).number == 1)
            let waiter = try await scene.lock.queue()
            try await scene.server.command(["DEL", RedisScene.name])
            #expect(await (try waiter.value).release() == .released)
            try await scene.expectHealthy()
        }
    }

    @Test(
        arguments: [true, false]
    )
    func `A waiter notices the end of another program's lock, with an expiry or without`(_ expires: Bool) async throws {
        try await RedisScene.with { scene in
            try await scene.server.command(["SET", RedisScene.name, "theirs"] + (expires ? ["PX", "900000"] : []))
            let waiter = try await scene.lock.queue()
            let status = try await scene.service.status(of: RedisScene.name)
            #expect(status.holders.first?.holder.label == "another program's lock" && status.waiters.count == 1)
            #expect((status.holders.first?.remaining == nil) == !expires)
            try await scene.server.command(expires ? ["PEXPIRE", RedisScene.name, "700"] : ["DEL", RedisScene.name])
            #expect(await (try waiter.value).release() == .released)
            try await scene.expectHealthy()
        }
    }

    @Test func `A holder and a waiter go on after their connection was killed`() async throws {
        try await RedisScene.with(ttl: longLease) { scene in
            let lease = try await scene.service.lock("held").acquire()
            let obstacle = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue()
            for _ in 0..<3 {
                let count = scene.proxy.acceptedCount
                scene.proxy.cut()
                try await waitUntil("another connection") { scene.proxy.acceptedCount > count }
            }
            try await scene.server.command(["CLIENT", "KILL", "TYPE", "pubsub"])
            _ = try await scene.service.status(of: "other")
            try await lease.waitUntilConfirmed()
            await obstacle.release()
            let next = try await waiter.value(after: obstacle)
            #expect(await next.release() == .released)
            #expect(await lease.release() == .released)
            try await scene.expectHealthy(after: next.fencingToken)
        }
    }

    @Test func `A holder notices after the reconnect that its key was deleted meanwhile`() async throws {
        try await RedisScene.with(ttl: longLease) { scene in
            let lease = try await scene.lock.acquire()
            scene.proxy.refuse()
            scene.proxy.cut()
            try await scene.server.command(["DEL", RedisScene.name])
            try scene.proxy.accept()
            try await waitUntil("the loss") { lease.loss == .removed }
            await lease.release()
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test(arguments: ServerKind.allCases)
    func `The client sends its scripts again when the server forgets them between any two commands`(_ kind: ServerKind)
        async throws
    {
        try await RedisScene.with(kind) { scene in
            let flush = ["SCRIPT", "FLUSH"]
            try await scene.server.command(flush)
            let lease = try await scene.lock.acquire()
            let waiter = try await scene.otherLock.queue()
            for _ in 0..<5 {
                // First: a renewal may come right after the flush.
                scene.proxy.forget()
                try await scene.server.command(flush)
                try await waitUntil("a renewal") { scene.proxy.commands.contains { $0.name == "EVAL" } }
                #expect(try await scene.service.status(of: RedisScene.name).waiters.count == 1)
            }
            #expect(lease.loss == nil)
            try await scene.server.command(flush)
            #expect(await lease.release() == .released)
            #expect(await (try waiter.value).release() == .released)
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }
}
