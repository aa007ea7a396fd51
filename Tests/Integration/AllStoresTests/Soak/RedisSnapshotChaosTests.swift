import DistributedLocks
import Foundation
import RedisLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Many processes with a restart grace, on servers that return with a snapshot. Only `scripts/chaos` runs this.
///
/// Each fault has a detached lease as its victim. That stands for a holder that is cut off: it notices no loss.
@Suite(.serialized, .enabled(if: ProcessInfo.processInfo.environment["DLOCK_CHAOS_SERVER"] != nil))
struct RedisSnapshotChaosTests {
    private let options = ChaosOptions()

    @Test func `A server returns with a lease that had ended`() async throws {
        let grace = options.ttl * 2
        try await TestRedisServer.with { server in
            let url = server.url + "?restart-grace=\(grace.writtenText)"
            try await run(at: url, "the server started from a snapshot", remains: server.remainsOfLocks) { client in
                let ended = try await client.acquire("victim", ttl: grace).detach()
                try await server.must("SAVE")
                try await client.release(ended)
                let victim = try await client.acquire("victim", ttl: grace).detach()
                try await server.kill()
                try await server.start()
                do {
                    let start = try await client.withLease(ended) { _ in try await server.time() }
                    expectEnd(of: victim, before: start)
                    try await client.release(ended)
                } catch LockError.lost {
                    // It has expired in a slow restart, so no step has started.
                }
            }
        }
    }

    @Test func `A primary of a cluster returns with a snapshot, and its replica takes over`() async throws {
        // Longer than the restart, the resync and the failover.
        let grace = Duration.seconds(20)
        try await TestRedisCluster.with { cluster in
            let url = cluster.url + "?replicas=1&restart-grace=\(grace.writtenText)"
            let fault = "a primary started from a snapshot, and then replaced"
            try await run(at: url, fault, remains: cluster.remainsOfLocks) { client in
                // The slots of `b` and `f` are on one node. A release of `b` would be repeated, and replace its mark.
                _ = try await client.acquire("f", ttl: grace).release()
                let primary = try await cluster.primary(of: "b")
                try await primary.must("SAVE")
                let victim = try await client.acquire("b", ttl: grace).detach()
                try await primary.kill()
                try await primary.start()
                try await cluster.settle()
                try await closing(LockService.quiet(try RedisStore(url + "&timeout=60s"))) { other in
                    _ = try await other.lock("f", options: LockOptions(ttl: grace)).tryAcquire()
                }
                try await cluster.failOver("b")
                let next = try await client.acquire("b", ttl: grace)
                expectEnd(of: victim, before: Int64(next.fencingToken.rawValue))
                await next.release()
                try await cluster.settle()
            }
        }
    }

    /// A token is the server's time of its grant, in µs.
    private func expectEnd(of lease: DetachedLease, before time: Int64) {
        #expect(.microseconds(time - Int64(lease.fencingToken.rawValue)) >= lease.ttl, "two holders")
    }

    private func run(
        at url: String,
        _ name: String,
        remains: @escaping @Sendable () async throws -> [String],
        fault body: @escaping @Sendable (LockService) async throws -> Void
    ) async throws {
        let fault = ChaosFault(name, loss: .recentChanges) { _ in
            try await closing(LockService.quiet(try RedisStore(url))) { try await body($0) }
        }
        // A short run may never draw this fault.
        try await fault.happen(.zero)
        let unguarded = String(url.prefix { $0 != "?" })
        let report = try await ChaosRun.run(
            at: [ChaosPlace(url)],
            options,
            faults: [fault],
            peers: [try ChaosPeers(commandsAt: url, "z", for: options.duration)],
            remains: { try await options.remains(at: unguarded, remains) }
        )
        report.check()
    }
}
