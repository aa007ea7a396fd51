import DistributedLocks
import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Only `scripts/chaos` runs this: a short run may lose no lock that is held.
@Suite(.serialized, .enabled(if: ProcessInfo.processInfo.environment["DLOCK_CHAOS_SERVER"] != nil))
struct RedisGraceChaosTests {
    @Test(arguments: [true, false])
    func `A server that loses its data has two holders only without a restart grace`(hasGrace: Bool) async throws {
        let options = ChaosOptions()
        // The workload detaches some leases for twice the usual time.
        let grace = options.ttl * 2
        try await TestRedisServer.with { server in
            let url =
                server.url + "?timeout=1s&connect-timeout=1s" + (hasGrace ? "&restart-grace=\(grace.writtenText)" : "")
            let restart = ChaosFault("the server started without its data", loss: .notes) { _ in
                try await Task.sleep(for: grace * 2)
                try await server.kill()
                try await server.restart(keepingData: false)
            }
            let report = try await ChaosRun.run(
                at: [ChaosPlace(url)],
                options,
                faults: [restart],
                peers: [try ChaosPeers(commandsAt: url, "z", for: options.duration)],
                remains: { try await options.remains(at: server.url, server.remainsOfLocks) }
            )
            guard !hasGrace else { return report.check() }
            #expect(report.violations.contains { $0.hasPrefix("exclusion") })
        }
    }
}
