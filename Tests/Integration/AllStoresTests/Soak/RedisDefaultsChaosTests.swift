import DistributedLocks
import Foundation
import RedisLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Many processes with the plain URL, on servers with the stock snapshots. No fault excuses a second holder, a repeated
/// job or a sequence out of order. Only `scripts/chaos` runs this.
///
/// Each fault lasts until the pause after it has ended, so each happens once, before those of the processes are drawn.
/// Some processes run on another machine, beside the first primary if there are several servers.
@Suite(.enabled(if: ProcessInfo.processInfo.environment["DLOCK_CHAOS_SERVER"] != nil))
struct RedisDefaultsChaosTests {
    private typealias Fault = (name: String, happen: @Sendable () async throws -> Void)

    /// A lock on the first primary of a cluster.
    private static let name = "b"

    @Test func `One server`() async throws {
        guard let machine = try await blocking({ NetworkNamespace() }) else { try skipTest("needs root, and ip") }
        try await TestRedisServer.with(.system, .init(persistence: .stock, cable: (machine, false))) { server in
            let faults: [Fault] = [
                ("a crash", { try await Self.crash(server) }),
                (
                    "a crash while some processes are cut off",
                    {
                        try await machine.setPlugged(false)
                        try await Self.crash(server)
                        try await Self.awaitEndOfPause(at: server.url)
                        try await machine.setPlugged(true)
                    }
                ),
            ]
            try await run(faults, at: server.url, machine, remains: server.remainsOfLocks)
        }
    }

    @Test(arguments: TopologyKind.allCases)
    func `Several servers`(_ kind: TopologyKind) async throws {
        guard let machine = try await blocking({ NetworkNamespace() }) else { try skipTest("needs root, and ip") }
        try await kind.with(firstPrimaryOn: machine, persistence: .stock) { servers in
            let faults: [Fault] = [
                (
                    "a primary cut off with some processes",
                    {
                        let primary = try await servers.primary(of: Self.name)
                        try await machine.setPlugged(false)
                        try await servers.successor(of: primary, for: Self.name)
                        try await Self.awaitEndOfPause(at: servers.url)
                        try await machine.setPlugged(true)
                        try await servers.settle()
                    }
                ),
                (
                    "a failover by hand, beside the living primary",
                    {
                        try await (servers as? TestSentinels)?.forceFailover()
                        try await (servers as? TestRedisCluster)?.failOver(Self.name)
                        try await servers.settle()
                    }
                ),
                (
                    "a primary frozen until a replica has taken over",
                    {
                        let primary = try await servers.primary(of: Self.name)
                        try await primary.pause()
                        try await servers.successor(of: primary, for: Self.name)
                        primary.resume()
                        try await servers.settle()
                    }
                ),
                (
                    "a crash of a primary, which returns with its snapshot",
                    {
                        let primary = try await servers.primary(of: Self.name)
                        try await Self.crash(primary)
                        // Sentinels would have rewritten a real server's configuration file.
                        if kind == .sentinel { try await primary.promote() }
                        try await servers.settle()
                    }
                ),
            ]
            // The stock times.
            try await servers.setDownAfter(milliseconds: kind == .sentinel ? 30_000 : 15_000)
            try await run(faults, at: servers.url, machine, remains: servers.remainsOfLocks)
        }
    }

    private static func crash(_ server: TestRedisServer) async throws {
        try await server.kill()
        try await server.start()
    }

    private static func awaitEndOfPause(at url: String) async throws {
        try await closing(LockService.quiet(try RedisStore(url, logger: .quiet))) { client in
            try await waitForSuccess(of: "a grant") { try await client.lock("{\(name)}probe").acquire().release() }
        }
    }

    private func run(
        _ faults: [Fault],
        at url: String,
        _ machine: NetworkNamespace,
        remains: @escaping @Sendable () async throws -> [String]
    ) async throws {
        var options = ChaosOptions()
        options.names = [Self.name, "y", "z"]
        options.processes = 6
        // A job waits for snapshots while it holds its lock.
        options.ttl = .seconds(6)
        // Their number of turns is planned for a run of the given length.
        options.hasClients = false
        options.livenessLimit = .seconds(120)
        let script = faults.map { fault in
            ChaosFault(fault.name, loss: .recentChanges) { _ in
                try await fault.happen()
                try await Self.awaitEndOfPause(at: url)
            }
        }
        let report = try await ChaosRun.run(
            at: [ChaosPlace(url), ChaosPlace(url, on: machine)],
            options,
            script: script,
            faults: [],
            remains: { [options] in try await options.remains(at: url, remains) }
        )
        report.check()
    }
}
