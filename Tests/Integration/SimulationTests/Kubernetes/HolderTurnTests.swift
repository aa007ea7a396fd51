import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import KubernetesFake

/// Simulations of the Kubernetes store in which an admission webhook makes each write slow, from before the first
/// renewals on. All holders of a lock renew the same Lease object, so their writes conflict. They must take turns, so
/// that no live holder loses its lease.
///
/// `simulation.at(time, n)` acts in process n, and `after` acts outside the processes; both count from the start.
/// `storm` is the length of the active phase. `violation` is the first broken guarantee that the simulation's checker
/// has found, such as two exclusive holders. The name in `troubles` injects no fault: it only turns off the checks that
/// assume a run without faults.
@Suite(.ownThread) struct HolderTurnTests {
    private static let seeds: Range<UInt64> = SimulationSeeds.areMany ? 0..<20 : 0..<1

    /// Each holder has its own process, and holds for three times `ttl`. The first `dead` ones are killed when the
    /// webhook begins. All others must complete their holds.
    private func expectNoLoss(
        _ kind: ScriptedHolds.Kind,
        holders: Int,
        dead: Int = 0,
        ttl: Duration = .seconds(30),
        _ webhook: FakeCluster.Webhook
    ) {
        for seed in Self.seeds {
            var conditions = KubernetesConditions(storm: ttl * 3 + .seconds(20))
            conditions.processes = holders
            conditions.troubles = ["a given webhook"]
            let simulation = KubernetesSimulation(script: conditions, seed: seed)
            let holds = ScriptedHolds(capacity: holders)
            for number in 0..<holders {
                simulation.at(.milliseconds(300 * number), number) { holds.start(kind, in: $0, for: ttl * 3, ttl: ttl) }
            }
            for number in 0..<dead { simulation.at(.seconds(6), number) { $0.die() } }
            simulation.after(.seconds(6)) { simulation.cluster.webhook = webhook }
            simulation.after(ttl * 3) { simulation.cluster.webhook = nil }
            simulation.run()
            #expect(simulation.violation == nil, "seed \(seed)")
            #expect(holds.begun.count == holders, "seed \(seed)")
            #expect(holds.completed == Set(dead..<holders), "seed \(seed)")
        }
    }

    @Test(arguments: ScriptedHolds.Kind.allCases)
    func `Holders keep the default lease through writes of 3 s`(kind: ScriptedHolds.Kind) {
        expectNoLoss(kind, holders: kind.isShared ? 4 : 1, FakeCluster.Webhook(delay: .seconds(3)))
    }

    @Test func `Eight holders keep the default lease through writes of 1 s`() {
        expectNoLoss(.permit, holders: 8, FakeCluster.Webhook(delay: .seconds(1)))
    }

    @Test(arguments: [1, 3])
    func `Dead holders do not cost the others their leases`(dead: Int) {
        expectNoLoss(.permit, holders: 4, dead: dead, FakeCluster.Webhook(delay: .seconds(3)))
    }

    /// docs/stores/kubernetes.md gives this rule for the lease, from the time of a write and the number of holders. A
    /// mutating webhook is called twice in a conflict.
    @Test func `The documented lease is enough behind a mutating webhook`() {
        let webhook = FakeCluster.Webhook(delay: .seconds(2), isMutating: true)
        expectNoLoss(.permit, holders: 6, ttl: webhook.delay * (6 + 4 * 6), webhook)
    }
}
