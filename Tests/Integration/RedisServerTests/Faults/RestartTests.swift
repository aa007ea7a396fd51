import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

@Suite struct RestartTests {
    private static let ttl = Duration.seconds(6)
    private static let durable = TestRedisServer.Options(persistence: .appendOnly)

    @Test func `After a restart with data leases go on, and waiters keep their places`() async throws {
        try await TestRedisServer.withClients(3, Self.durable, requestTimeout: .milliseconds(500)) { server, clients in
            for client in clients { try await client.warmUp() }
            let lease = try await clients[0].acquire("job", ttl: Self.ttl)
            let line = ServingLine("job")
            for number in 0..<6 { try await line.join(clients[1 + number % 2], number, ttl: Self.ttl) }
            try await server.kill()
            try await waitUntil("a renewal that fails") { lease.state != .held }
            guard case .unconfirmed = lease.state else { throw TimedOut(what: "doubt: \(lease.state)") }
            try await server.restart(keepingData: true)
            try await waitUntil("a renewal") { lease.state == .held }
            #expect(try await server.waiterCount("job") == 6)
            try await server.waitForClients(3)
            #expect(await lease.release() == .released)
            let turns = try await line.finish()
            #expect(turns.map(\.number) == Array(0..<6))
            #expect(turns.allSatisfy { $0.token > lease.fencingToken })
        }
    }

    @Test
    func `After a restart without data the holder is lost, and the waiters of one client get the lock in their order`()
        async throws
    {
        try await TestRedisServer.withClients(2) { server, clients in
            // So long a lease that nothing but the new connection can show it.
            let lease = try await clients[0].acquire("job", ttl: longLease)
            let line = ServingLine("job")
            for number in 0..<20 { try await line.join(clients[1], number, ttl: longLease) }
            try await server.kill()
            try await server.restart(keepingData: false)
            try await waitUntil("the loss") { lease.state == .lost(.removed) }
            let turns = try await line.finish()
            #expect(turns.map(\.number) == Array(0..<20))
            #expect(turns.allSatisfy { $0.token > lease.fencingToken })
            #expect(await lease.release() == .alreadyLost(.removed))
        }
    }

    @Test func `After a restart without data the waiters of several clients find their old order again`() async throws {
        try await TestRedisServer.withClients(3) { server, clients in
            let lease = try await clients[0].acquire("job", ttl: longLease)
            let line = ServingLine("job")
            for number in 0..<8 { try await line.join(clients[1 + number % 2], number, ttl: longLease) }
            try await server.kill()
            try await server.restart(keepingData: false)
            let turns = try await line.finish()
            #expect(turns.map(\.number) == Array(0..<8))
            #expect(turns.allSatisfy { $0.token > lease.fencingToken })
            #expect(lease.state == .lost(.removed))
        }
    }

    @Test(arguments: [true, false])
    func `A restart without connections or requests has no effect`(keepingData: Bool) async throws {
        try await TestRedisServer.withClients(2, Self.durable) { server, clients in
            let before = try await clients[0].acquire("job", ttl: Self.ttl)
            await before.release()
            try await server.kill()
            try await server.restart(keepingData: keepingData)
            for client in clients {
                let after = try await client.acquire("job", ttl: Self.ttl)
                #expect(after.fencingToken > before.fencingToken)
                #expect(after.state == .held)
                await after.release()
            }
        }
    }
}
