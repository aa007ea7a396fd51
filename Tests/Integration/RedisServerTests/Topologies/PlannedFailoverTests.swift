import DistributedLocks
import DistributedLocksTesting
import Logging
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// In a planned Sentinel failover the former primary still accepts writes, which the new one never gets. A closing
/// client must repeat its releases at the new primary, or the locks would stay held until they expire.
///
/// `FailoverTimes` bounds that wait: `answer` for a sentinel's reply, and `repetition` for the releases.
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

    @Test func `The failover timeouts follow the round-trip time of the handshake`() async throws {
        try await TestRedisServer.with { server in
            try await RedisProxy.with(server) { proxy in
                let clock = ManualClock()
                let configuration = try RedisConfiguration(
                    url: "redis://\(proxy.address)\(TestRedisServer.longTimeouts)"
                )
                let store = try RedisStore(configuration, clock: clock.leaseClock, logger: .quiet)
                let handshake = proxy.when(.holdReply) { $0.name == "HELLO" }
                async let status = store.status(of: LockName("job"))
                try await handshake.happened()
                clock.jump(by: .milliseconds(300))
                handshake.letGo()
                _ = try await status
                let connection = try #require(store.calls.router.target(for: 0)?.client.current)
                await store.close()
                let times = FailoverTimes(requestTimeout: .seconds(5), roundTrip: connection.roundTrip)
                // A twentieth of the timeout and two round trips; a fifth of it and eight round trips.
                #expect(times.answer == .milliseconds(850))
                #expect(times.repetition == .milliseconds(3_400))
            }
        }
    }

    @Test func `A stalled handshake makes no failover timeout longer than the request timeout`() {
        let times = FailoverTimes(requestTimeout: .seconds(5), roundTrip: .seconds(4))
        #expect(times.answer == .seconds(5) && times.repetition == .seconds(5))
    }
}
