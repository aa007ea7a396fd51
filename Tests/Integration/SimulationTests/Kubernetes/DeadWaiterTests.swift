import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import KubernetesFake
@testable import KubernetesLocks

/// Simulations of the Kubernetes store in which the first waiters of a queue are dead. They must be removed together,
/// and not by one timeout each, while live waiters keep their order, as their tokens show.
///
/// A release offers the lock to the first waiter, which has 3 s to accept. A live client that finds the offer expired
/// makes a roll call: it cuts the lifetimes of the waiters ahead to 6 s. The live ones answer with a heartbeat, and the
/// dead ones expire.
///
/// `simulation.at(time, n)` acts in process n, and `after` acts outside the processes; both count from the start.
/// `storm` is the length of the active phase. `violation` is the first broken guarantee that the simulation's checker
/// has found, such as two exclusive holders. `want` requests a lock, and holds it `for` a time. `users` has one entry
/// for each request. The name in `troubles` injects no fault: it only turns off the checks that assume a run without
/// faults.
@Suite(.ownThread) struct DeadWaiterTests {
    /// One seed, or 50 in a long run (`DLOCK_SEEDS`).
    private static let seeds: Range<UInt64> = SimulationSeeds.areMany ? 0..<50 : 3..<4
    /// When process 0 releases the lock, which it takes at time zero.
    private static let release = Duration.seconds(50)

    /// Process 0 holds the lock. The next `dead` processes queue five waiters each, and are killed just before the
    /// release. The `live` processes queue one waiter each, behind those.
    private func queue(dead: Int, live: Int, seed: UInt64) -> KubernetesSimulation {
        var conditions = KubernetesConditions(storm: .seconds(100))
        conditions.processes = 1 + dead + live
        conditions.troubles = ["dead waiters"]
        // Users change their lock modes if `seed % 4 == 2`. A multiple of 4 avoids that.
        let simulation = KubernetesSimulation(script: conditions, seed: seed * 4)
        simulation.at(.zero, 0) { $0.want("a", waitLimit: nil, for: Self.release) }
        for number in 1...dead {
            simulation.at(.milliseconds(500 * number), number) { process in
                for _ in 0..<5 { process.want("a", waitLimit: nil, for: .zero) }
            }
            simulation.at(Self.release - .milliseconds(100), number) { process in
                process.die()
                simulation.checker.died(process)
            }
        }
        for number in 1...live {
            simulation.at(.seconds(10 + number * 3), dead + number) { $0.want("a", waitLimit: nil, for: .zero) }
        }
        return simulation
    }

    /// The dead waiters may cost one offer, one heartbeat interval (until a live client notices) and one roll call. The
    /// deadline allows 10 s and a second for each client. An offer for each dead waiter would take 60 s or more.
    @Test(arguments: [(dead: 4, live: 1), (dead: 6, live: 6)])
    func `Dead waiters are removed together, and live ones keep their order`(clients: (dead: Int, live: Int)) {
        for seed in Self.seeds {
            let simulation = queue(dead: clients.dead, live: clients.live, seed: seed)
            var tokens: [FencingToken] = []
            simulation.after(Self.release + .seconds(10 + clients.dead + clients.live)) {
                tokens = simulation.users.suffix(clients.live).compactMap(\.token)
            }
            simulation.run()
            #expect(simulation.violation == nil, "seed \(seed)")
            #expect(tokens.count == clients.live, "seed \(seed)")
            #expect(tokens == tokens.sorted(), "seed \(seed)")
        }
    }

    /// The claims that a write has removed from the queue before they held the lock.
    private func removedWaiters(in simulation: KubernetesSimulation) -> Set<OwnerID> {
        var removed: Set<OwnerID> = []
        var queued: [OwnerID] = []
        for change in simulation.cluster.leases.history {
            let record = Annotation(of: change.after)?.record ?? LockRecord()
            removed.formUnion(queued.filter { record[$0] == nil })
            queued = record.entries.filter(\.isQueued).map(\.owner)
        }
        return removed
    }

    /// Process 0 tries the lock four times a second after its release, so it finds the expired offer without waiting
    /// for a heartbeat. The deadline is therefore shorter than in the test above.
    @Test func `A client that only tries the lock removes dead waiters, but no live one`() {
        for seed in Self.seeds {
            let simulation = queue(dead: 6, live: 6, seed: seed)
            for step in 1...20 {
                simulation.at(Self.release + .milliseconds(250 * step), 0) {
                    $0.want("a", waitLimit: .zero, for: .zero)
                }
            }
            // The live waiters stand still until after the first offer has expired, so none of them makes the roll call.
            for number in 7...12 { simulation.at(Self.release, number) { $0.pause(for: .seconds(5)) } }
            var calledCount = 0
            simulation.after(Self.release + .milliseconds(4_900)) {
                let lease = simulation.cluster.leases.objects["a"]
                calledCount = lease.flatMap(Annotation.init(of:))?.record.waiters.count(where: \.isCalled) ?? 0
            }
            var tokens: [FencingToken] = []
            var owners: [OwnerID] = []
            simulation.after(Self.release + .seconds(15)) {
                let live = simulation.users.filter { $0.process.number > 6 }
                tokens = live.compactMap(\.token)
                owners = live.compactMap(\.owner)
            }
            simulation.run()
            #expect(simulation.violation == nil, "seed \(seed)")
            // Of the 36 waiters, the first has missed its offer, and the second has the next one.
            #expect(calledCount == 34, "seed \(seed)")
            #expect(tokens.count == 6, "seed \(seed)")
            #expect(tokens == tokens.sorted(), "seed \(seed)")
            // A removed waiter that lives returns to its place, so the order of the tokens would not show its removal.
            let removed = removedWaiters(in: simulation)
            #expect(removed.count == 30, "seed \(seed)")
            #expect(removed.isDisjoint(with: owners), "seed \(seed)")
        }
    }
}
