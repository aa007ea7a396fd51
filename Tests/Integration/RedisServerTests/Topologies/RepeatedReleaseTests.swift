import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// A release that reaches only a former Redis primary is lost in the failover. The client must repeat it at the new
/// primary, or the lock would stay held there until its lease ends.
@Suite struct RepeatedReleaseTests {
    /// So long that no expiry can pass for a release.
    private static let ttl = Duration.seconds(600)

    @Test func `Releases that reached only the former primary are repeated at the new one, and held locks stay`()
        async throws
    {
        try await TestRedisServer.withPair { primary, replica in
            try await closing(
                LockService.quiet(try RedisStore("redis://\(primary.address),\(replica.address)?restart-grace=off"))
            ) {
                client in
                let held = try await client.acquire("held", ttl: Self.ttl)
                let leases = [
                    try await client.acquire("job", ttl: Self.ttl),
                    try await client.readWriteLock("read", options: LockOptions(ttl: Self.ttl)).read.acquire(),
                ]
                try await replica.waitUntilCaughtUp(with: primary)
                try await replica.promote()
                for lease in leases { #expect(await lease.release() == .released) }
                #expect(try await replica.command(["EXISTS", "job", "read"]).number == 2)
                try await primary.kill()
                try await waitUntil("the releases") {
                    try await replica.command(["EXISTS", "job", "read"]).number == 0
                }
                #expect(await held.release() == .released)
            }
        }
    }
}
