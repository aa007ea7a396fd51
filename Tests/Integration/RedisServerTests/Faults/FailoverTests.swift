import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

@Suite struct FailoverTests {
    private static let ttl = longLease

    /// Runs a primary, its replica, and clients that know both. Afterwards these locks have to be free on the replica.
    private func withClients(
        _ count: Int,
        freeing names: [String] = ["job"],
        _ body: (_ primary: TestRedisServer, _ replica: TestRedisServer, [LockService]) async throws -> Void
    ) async throws {
        try await TestRedisServer.withPair { primary, replica in
            try await closing(all: makeClients(count, at: primary.port, replica.port)) {
                try await body(primary, replica, $0)
            }
            try await replica.expectClean(names)
        }
    }

    @Test func `After a complete failover leases go on, and waiters keep their places`() async throws {
        try await withClients(3) { primary, replica, clients in
            let lease = try await clients[0].acquire("job", ttl: .seconds(6))
            let line = ServingLine("job")
            for number in 0..<4 { try await line.join(clients[1 + number % 2], number, ttl: Self.ttl) }
            try await replica.waitUntilCaughtUp(with: primary)
            try await primary.kill()
            try await replica.promote()
            try await lease.waitForRenewal()
            #expect(lease.state == .held)
            #expect(try await replica.waiterCount("job") == 4)
            try await replica.waitForClients(3)
            await lease.release()
            let turns = try await line.finish()
            #expect(turns.map(\.number) == Array(0..<4))
            #expect(turns.allSatisfy { $0.token > lease.fencingToken })
        }
    }

    @Test
    func `After a failover that lost writes, holders learn of that at once, waiters queue again, and tokens grow`()
        async throws
    {
        try await withClients(2, freeing: ["old", "young"]) { primary, replica, clients in
            let old = try await clients[0].acquire("old", ttl: Self.ttl)
            let line = ServingLine("old")
            try await line.join(clients[1], 0, ttl: Self.ttl)
            try await replica.waitUntilCaughtUp(with: primary)
            try await replica.follow(1)
            let young = try await clients[0].acquire("young", ttl: Self.ttl)
            for number in 1..<4 { try await line.join(clients[1], number, ttl: Self.ttl) }
            try await primary.kill()
            try await replica.promote()
            // Its next renewal would be minutes away.
            try await waitUntil("the loss") { young.state == .lost(.removed) }
            let next = try #require(try await clients[1].lock("young").tryAcquire())
            #expect(next.fencingToken > young.fencingToken)
            await next.release()
            try await waitUntil("all waiters") { try await replica.waiterCount("old") == 4 }
            try await old.waitUntilConfirmed()
            await old.release()
            let turns = try await line.finish()
            #expect(turns.map(\.number) == Array(0..<4))
            #expect(turns.allSatisfy { $0.token > old.fencingToken })
        }
    }

    @Test func `After a failover that lost a hand-over, the new holder learns of that, and tokens grow`() async throws {
        try await withClients(3) { primary, replica, clients in
            let first = try await clients[0].acquire("job", ttl: .seconds(2))
            try await replica.waitUntilCaughtUp(with: primary)
            try await replica.follow(1)
            await first.release()
            let second = try await clients[1].acquire("job", ttl: Self.ttl)
            try await primary.kill()
            try await replica.promote()
            try await waitUntil("the loss") { second.state == .lost(.removed) }
            // The replica still has the lock of the first holder, which costs a lease.
            let third = try await clients[2].acquire("job", ttl: Self.ttl)
            #expect(third.fencingToken > second.fencingToken)
            #expect(second.fencingToken > first.fencingToken)
            #expect(first.state == .released)
            await third.release()
        }
    }

    @Test func `An old primary that becomes a replica and keeps its connections is left for the new one`() async throws
    {
        try await withClients(3, freeing: ["job", "other"]) { primary, replica, clients in
            let lease = try await clients[0].acquire("job", ttl: .seconds(3))
            let line = ServingLine("job")
            for number in 0..<2 { try await line.join(clients[1], number, ttl: .seconds(3)) }
            let idle = try await clients[2].acquire("other", ttl: .seconds(30))
            try await replica.waitUntilCaughtUp(with: primary)
            try await replica.promote()
            try await primary.follow(replica.port)
            for _ in 0..<2 { try await lease.waitForRenewal() }
            #expect(lease.state == .held)
            #expect(await lease.release() == .released)
            #expect(await idle.release() == .released)
            let turns = try await line.finish()
            #expect(turns.map(\.number) == [0, 1])
            #expect(turns.allSatisfy { $0.token > lease.fencingToken })
        }
    }

    @Test func `A failover behind one address is noticed`() async throws {
        try await TestRedisServer.withPair { primary, replica in
            try await RedisProxy.with(primary) { proxy in
                try await closing(all: makeClients(2, at: proxy.port)) { clients in
                    let old = try await clients[0].acquire("old", ttl: Self.ttl)
                    try await replica.waitUntilCaughtUp(with: primary)
                    try await replica.follow(1)
                    let young = try await clients[0].acquire("young", ttl: Self.ttl)
                    let line = ServingLine("young")
                    for number in 0..<3 { try await line.join(clients[1], number, ttl: Self.ttl) }
                    try await replica.promote()
                    proxy.redirect(to: replica)
                    proxy.cut()
                    try await waitUntil("the loss") { young.state == .lost(.removed) }
                    let turns = try await line.finish()
                    #expect(turns.map(\.number) == [0, 1, 2])
                    #expect(turns.allSatisfy { $0.token > young.fencingToken })
                    try await old.waitUntilConfirmed()
                    #expect(await old.release() == .released)
                }
            }
            try await replica.expectClean(["old", "young"])
        }
    }
}
