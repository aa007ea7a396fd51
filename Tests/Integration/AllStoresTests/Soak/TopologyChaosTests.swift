import Foundation
import Testing

@testable import ServerSupport

/// Many processes contend for locks on Redis with sentinels and on a Redis cluster, while servers are killed, stopped
/// and failed over. `ChaosRun` checks the recorded history against the library's promises, such as mutual exclusion.
///
/// The URL's `replicas=` makes every replica confirm a grant, so no failover may lose one. Only a fault with
/// `loss: .everything` exempts earlier grants from the check. `settle()` waits until the servers have recovered. Only
/// `scripts/chaos` runs these tests. They have no restart grace, whose pauses would leave little time for faults;
/// `RedisDefaultsChaosTests` has it.
@Suite(.serialized, .enabled(if: ProcessInfo.processInfo.environment["DLOCK_CHAOS_SERVER"] != nil))
struct TopologyChaosTests {
    private let kind = ProcessInfo.processInfo.environment["DLOCK_CHAOS_SERVER"].flatMap(ServerKind.init) ?? .system
    private let options = ChaosOptions()

    @Test func `No promise breaks under chaos on Redis with sentinels`() async throws {
        try await TestSentinels.with(kind) { group in
            let sentinel: @Sendable () -> TestRedisServer = { group.sentinels.randomElement() ?? group.sentinels[0] }
            let failover = ChaosFault("a failover by hand, beside the living primary") { _ in
                try await group.forceFailover()
                try await group.settle()
            }
            try await run(group, faults(of: "a sentinel", in: group, sentinel) + [failover])
        }
    }

    @Test func `No promise breaks under chaos on a Redis cluster`() async throws {
        try await TestRedisCluster.with(kind) { cluster in
            var faults = [[], ["FORCE"], ["TAKEOVER"]].map { manner in
                ChaosFault("a failover by hand\(manner.map { " (\($0))" }.joined())") { _ in
                    try await cluster.failOver(name, manner)
                    try await cluster.settle()
                }
            }
            faults.append(
                ChaosFault("a slot moved key by key, with a stop halfway") { duration in
                    let name = name
                    try await cluster.migrate(name, to: cluster.otherPrimary(than: name)) {
                        try await Task.sleep(for: duration)
                    }
                    try await cluster.settle()
                }
            )
            let atomic = ChaosFault("a slot moved in one step") { _ in
                let name = name
                try await cluster.migrateAtomically(name, to: cluster.otherPrimary(than: name))
                try await cluster.settle()
            }
            try await run(cluster, faults + (kind == .valkey9 ? [atomic] : []))
        }
    }

    /// A random lock name, new at each access. It selects the primary or hash slot that a fault hits.
    private var name: String { options.allNames.randomElement() ?? "" }

    /// Runs the chaos with the faults of this topology (`own`), and those that both topologies share. As peers,
    /// processes of the `dlock` command contend for the lock "z".
    private func run(_ servers: any TestTopology, _ own: [ChaosFault]) async throws {
        let url =
            servers.url
            + "?replicas=\(servers.sentinels.isEmpty ? 1 : 2)&replica-timeout=500ms&timeout=1s&connect-timeout=2s&restart-grace=off"
        let replica: @Sendable () async throws -> TestRedisServer = {
            try #require(try await servers.replicas(of: servers.primary(of: name)).first)
        }
        let common = [
            failover("killed", servers) {
                try await $0.kill()
            } end: {
                try await $0.restart(keepingData: false)
            },
            failover("stopped", servers) {
                try await $0.pause()
            } end: {
                $0.resume()
            },
            ChaosFault("a primary started at once without its data", loss: .everything) { _ in
                let primary = try await servers.primary(of: name)
                try await primary.kill()
                try await primary.restart(keepingData: false)
                // Sentinels would have rewritten a real server's configuration file. This one restarts with its first
                // arguments, which may make it a replica of its own replica.
                if !servers.sentinels.isEmpty { try await primary.promote() }
                try await servers.settle()
            },
        ]
        try await servers.setDownAfter(milliseconds: 1_000)
        let report = try await ChaosRun.run(
            at: [ChaosPlace(url)],
            options,
            faults: own + common + faults(of: "a replica", in: servers, replica),
            peers: [try ChaosPeers(commandsAt: url, "z", for: options.duration)],
            remains: { try await options.remains(at: servers.url, servers.remainsOfLocks) }
        )
        report.check()
    }

    /// A fault that disables a primary with `begin`, waits for its successor, and brings it back with `end`.
    private func failover(
        _ words: String,
        _ servers: any TestTopology,
        begin: @escaping @Sendable (TestRedisServer) async throws -> Void,
        end: @escaping @Sendable (TestRedisServer) async throws -> Void
    ) -> ChaosFault {
        ChaosFault("a primary \(words) until a replica has taken over") { duration in
            let name = name
            let primary = try await servers.primary(of: name)
            // A restarted node has the initial failure timeout of a minute again.
            try await servers.setDownAfter(milliseconds: 1_000)
            try await begin(primary)
            try await servers.successor(of: primary, for: name)
            try await Task.sleep(for: duration)
            try await end(primary)
            try await servers.settle()
        }
    }

    /// Two faults for a server that is no primary: killed and restarted, or stopped and resumed.
    private func faults(
        of part: String,
        in servers: any TestTopology,
        _ choose: @escaping @Sendable () async throws -> TestRedisServer
    ) -> [ChaosFault] {
        [true, false].map { isKilled in
            ChaosFault("\(part) \(isKilled ? "killed, and started again" : "stopped")") { duration in
                let server = try await choose()
                try await isKilled ? server.kill() : server.pause()
                try await Task.sleep(for: duration)
                if isKilled { try await server.restart(keepingData: false) } else { server.resume() }
                try await servers.settle()
            }
        }
    }
}
