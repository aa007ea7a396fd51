import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

@Suite struct ClusterLoginTests {
    @Test func `Rejected logins are rare, and a repair on the servers is noticed`() async throws {
        try await TestRedisCluster.with { cluster in
            func change(_ state: String) async throws {
                for server in cluster.servers {
                    try await server.must("ACL", "SETUSER", "locks", state, ">sesame", "~*", "&*", "+@all")
                    try await server.must("CLIENT", "KILL", "USER", "locks")
                }
            }
            try await change("on")
            let url = cluster.url.replacing("://", with: "://locks:sesame@")
            try await closing(LockService(try RedisStore(url))) { service in
                let lease = try await service.lock("a", options: LockOptions(ttl: .seconds(300))).acquire()
                let (primary, start) = (try await cluster.primary(of: "a"), ContinuousClock.now)
                try await change("off")
                try await Task.sleep(for: .seconds(6))
                let errors = try await primary.info("errorstat_WRONGPASS") ?? ""
                let count = errors.firstMatch(of: /count=(\d+)/).flatMap { Int($0.1) } ?? 0
                // Of the holder's connection, and of the one that reads the map.
                #expect(count <= 2 * (4 + Int(start.duration(to: .now) / .seconds(4))))
                try await change("on")
                try await waitForSuccess(of: "a login") { try await service.status(of: "a") }
                #expect(await lease.release() == .released)
            }
        }
    }
}
