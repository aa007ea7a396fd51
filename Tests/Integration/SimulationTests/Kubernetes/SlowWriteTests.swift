import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import KubernetesFake
@testable import KubernetesLocks

/// Simulations of the Kubernetes store behind an admission webhook that delays each write by 3 s, with the default
/// lease (30 s) and timeout. Waiters write to the same Lease object as the holder (the leader), and their writes must
/// not make it miss its renewal. A mutating webhook is called twice in a conflict.
///
/// `simulation.at(time, n)` acts in process n, and `after` acts outside the processes; both count from the start.
/// `storm` is the length of the active phase. `violation` is the first broken guarantee that the simulation's checker
/// has found, such as two exclusive holders. `want` requests a lock, and holds it `for` a time. The name in `troubles`
/// injects no fault: it only turns off the checks that assume a run without faults.
@Suite(.ownThread) struct SlowWriteTests {
    private static let seeds: Range<UInt64> = SimulationSeeds.areMany ? 0..<100 : 0..<1

    private func conditions(for time: Duration, isMutating: Bool) -> KubernetesConditions {
        var conditions = KubernetesConditions(storm: time)
        conditions.processes = 6
        conditions.webhook = FakeCluster.Webhook(delay: .seconds(3), isMutating: isMutating)
        return conditions
    }

    /// Process 0 leads for the whole storm. The webhook begins to hang after 20 s.
    private func election(_ conditions: KubernetesConditions, seed: UInt64) -> KubernetesSimulation {
        // Users change their lock modes if `seed % 4 == 2`. A multiple of 4 avoids that.
        let simulation = KubernetesSimulation(script: conditions, seed: seed * 4)
        simulation.cluster.webhook = nil
        simulation.after(.seconds(20)) { simulation.cluster.webhook = conditions.webhook }
        simulation.at(.zero, 0) { $0.want("a", waitLimit: nil, for: conditions.storm) }
        return simulation
    }

    @Test(arguments: [false, true])
    func `A leader with five standbys stays for ten minutes, and they follow in their order`(isMutating: Bool) {
        for seed in Self.seeds {
            let simulation = election(conditions(for: .seconds(620), isMutating: isMutating), seed: seed)
            for standby in 1...5 {
                let start = simulation.time(.seconds(3) ... .seconds(15))
                simulation.at(start, standby) { $0.want("a", waitLimit: nil, for: .seconds(1)) }
            }
            simulation.run()
            #expect(simulation.violation == nil, "seed \(seed)")
            #expect(simulation.checker.grants == 6)
        }
    }

    @Test(arguments: [false, true])
    func `Waiters that come and go do not cost the leader its lease`(isMutating: Bool) {
        for seed in Self.seeds {
            var conditions = conditions(for: .seconds(120), isMutating: isMutating)
            conditions.troubles = ["withdrawals that time out"]
            let simulation = election(conditions, seed: seed)
            for second in 3..<110 {
                let limit = simulation.chance(30) ? .zero : simulation.time(.seconds(1) ... .seconds(10))
                simulation.at(.seconds(second), 1 + second % 5) { $0.want("a", waitLimit: limit, for: .zero) }
            }
            simulation.after(.seconds(119)) { #expect(simulation.users[0].isLive, "seed \(seed)") }
            simulation.run()
            #expect(simulation.violation == nil, "seed \(seed)")
        }
    }

    /// The processes arrive `gap` milliseconds apart. The renewal must be stored by second 27: `dlock` stops its
    /// command 5 s before the lease ends, and the lease counts from before the write.
    @Test(arguments: [3_500, 4_000, 4_500])
    func `The first renewal is in time while new standbys arrive`(gap: Int) {
        for seed in Self.seeds {
            var conditions = conditions(for: .seconds(30), isMutating: true)
            // This turns off the check of the order. docs/stores/kubernetes.md states that limit.
            conditions.troubles = ["new waiters that miss their first heartbeat"]
            let simulation = KubernetesSimulation(script: conditions, seed: seed * 4)
            for number in 0...5 {
                simulation.at(.milliseconds(gap * number), number) { $0.want("a", waitLimit: nil, for: .seconds(30)) }
            }
            simulation.after(.seconds(27)) {
                let spec = simulation.cluster.leases.objects["a"]?["spec"] ?? .null
                #expect(spec["renewTime"] != spec["acquireTime"], "seed \(seed)")
            }
            simulation.run()
            #expect(simulation.violation == nil, "seed \(seed)")
        }
    }

    @Test func `A try creates the Lease of a new name despite slow writes`() {
        let simulation = KubernetesSimulation(script: conditions(for: .seconds(20), isMutating: false))
        simulation.at(.zero, 0) { $0.want("a", waitLimit: .zero, for: .seconds(1)) }
        simulation.run()
        #expect(simulation.violation == nil)
        #expect(simulation.checker.grants == 1)
    }
}
