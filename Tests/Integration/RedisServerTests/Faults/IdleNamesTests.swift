import DistributedLocks
import Testing

@testable import RedisFake
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite struct IdleNamesTests {
    @Test func `All keys of an idle name expire`() async throws {
        try await TestRedisServer.with { server in
            try await closing(all: makeClients(2, at: server.port)) { clients in
                for number in 0..<50 {
                    let name = "job/\(number)"
                    let lease = try await clients[0].acquire(name, ttl: longLease)
                    #expect(try await clients[1].lock(name).tryAcquire() == nil)
                    await #expect(throws: LockError.self) {
                        try await clients[1].acquire(name, ttl: longLease, timeout: .milliseconds(number / 5))
                    }
                    let waiter = Task { try await clients[1].acquire(name, ttl: longLease) }
                    if number % 2 == 0 {
                        try await waitUntil("the waiter") { try await server.waiterCount(name) == 1 }
                    }
                    waiter.cancel()
                    await #expect(throws: CancellationError.self) { try await waiter.value }
                    if number % 3 == 0 { _ = try await clients[1].forceRelease(name) }
                    await lease.release()
                    await lease.release()
                }
                for client in clients { await client.drain() }
            }
            try await server.expectClean((0..<50).map { "job/\($0)" })
            let keys = try await server.keys()
            #expect(keys.allSatisfy { $0.hasSuffix(":fence") || $0.hasSuffix(":clients") })
        }
    }
}
