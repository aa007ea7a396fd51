import DistributedLocks
import Testing

@testable import RedisLocks
@testable import ServerSupport
@testable import TestSupport

@Suite struct PlannedFailoverTests {
    @Test func `A client that closes during a planned failover repeats its release at the new primary`() async throws {
        try await TestSentinels.with { group in
            try await group.withClients(1, query: TestRedisServer.longTimeouts) { clients in
                let lease = try await clients[0].acquire("job", ttl: .seconds(600))
                let former = try await group.replicate("job")
                let replicas = try await group.replicas(of: former)
                async let successor = group.forceFailover()
                try await waitUntil("the promotion") {
                    for replica in replicas where try await replica.info("role") == "master" { return true }
                    return false
                }
                #expect(await lease.release() == .released)
                await clients[0].close()
                #expect(try await successor.command(["EXISTS", "job"]).number == 0)
            }
        }
    }
}
