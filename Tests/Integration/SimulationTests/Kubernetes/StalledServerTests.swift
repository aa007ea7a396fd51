import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import KubernetesFake

/// Simulations in which all Kubernetes API servers are away from second 20 to 51.5. That is longer than a waiter lives
/// without a heartbeat, so all waiters look dead afterwards. None may be removed, or lose its place.
///
/// `simulation.at(time, n)` acts in process n, and `after` acts outside the processes; both count from the start.
/// `storm` is the length of the active phase. `violation` is the first broken guarantee that the simulation's checker
/// has found, such as two exclusive holders. The name in `troubles` injects no fault: it only turns off the checks that
/// assume a run without faults.
@Suite(.ownThread) struct StalledServerTests {
    enum Outage: CaseIterable {
        /// The servers are down, and then accept requests for 3.5 s before they answer.
        case start
        /// The servers keep their connections but do not answer, as when etcd is frozen.
        case freeze
    }

    private static let seeds: Range<UInt64> = SimulationSeeds.areMany ? 0..<20 : 0..<1

    /// Process 0 releases the lock during the outage. Returns the order in which five waiters get it.
    private func order(of kind: ScriptedHolds.Kind, _ outage: Outage, release: Duration, seed: UInt64) -> [Int] {
        var conditions = KubernetesConditions(storm: .seconds(90))
        conditions.processes = 6
        conditions.troubles = ["a given outage"]
        let simulation = KubernetesSimulation(script: conditions, seed: seed)
        let holds = ScriptedHolds(capacity: 1)
        for number in 0...5 {
            // Readers wait only for writers.
            let kind = kind == .reader && number.isMultiple(of: 2) ? .exclusive : kind
            let time = number == 0 ? release : .milliseconds(100)
            simulation.at(.seconds(number * 2), number) { holds.start(kind, in: $0, for: time, ttl: .seconds(300)) }
        }
        let cluster = simulation.cluster
        for server in cluster.servers.indices {
            simulation.after(.seconds(20)) {
                cluster.servers[server].isStalled = true
                if outage == .start { cluster.stop(server) }
            }
            simulation.after(.seconds(48)) { cluster.servers[server].isDown = false }
            simulation.after(.milliseconds(51_500)) { cluster.resume(server) }
        }
        simulation.run()
        #expect(simulation.violation == nil, "seed \(seed)")
        #expect(holds.completed.count == 6, "seed \(seed)")
        return Array(holds.begun.dropFirst())
    }

    /// The kinds take turns with the outages; with `DLOCK_SEEDS` each kind meets both.
    private static let cases = ScriptedHolds.Kind.allCases.enumerated().flatMap { index, kind in
        let outages = SimulationSeeds.areMany ? Outage.allCases : [index.isMultiple(of: 2) ? .start : .freeze]
        return outages.map { (kind, $0) }
    }

    @Test(arguments: cases)
    func `Waiters keep their order through an outage of the API servers`(kind: ScriptedHolds.Kind, outage: Outage) {
        for seed in Self.seeds {
            // The release of a detached lease is retried only briefly.
            let release = Duration.seconds(kind == .detached ? 50 : 25)
            let order = order(of: kind, outage, release: release, seed: seed)
            #expect(order == [1, 2, 3, 4, 5], "seed \(seed)")
        }
    }

    @Test func `A holder that releases near the end of a stall removes no waiter`() {
        for seed in Self.seeds {
            #expect(
                order(of: .exclusive, .freeze, release: .seconds(49), seed: seed) == [1, 2, 3, 4, 5],
                "seed \(seed)"
            )
        }
    }
}
