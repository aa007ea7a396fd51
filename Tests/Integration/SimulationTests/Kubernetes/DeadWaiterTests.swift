import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import KubernetesFake

@Suite(.ownThread) struct DeadWaiterTests {
    private static let seeds: Range<UInt64> = SimulationSeeds.areMany ? 0..<50 : 3..<4
    private static let release = Duration.seconds(50)

    /// Process 0 holds the lock. The dead clients have five waiters each, and are killed just before the release.
    private func queue(dead: Int, live: Int, seed: UInt64) -> KubernetesSimulation {
        var conditions = KubernetesConditions(storm: .seconds(100))
        conditions.processes = 1 + dead + live
        conditions.troubles = ["dead waiters"]
        // Every fourth seed would change the modes.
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

    /// The bound is one offer, one heartbeat interval and one roll call.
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

    @Test func `A client that only tries the lock removes dead waiters, but no live one`() {
        for seed in Self.seeds {
            let simulation = queue(dead: 6, live: 6, seed: seed)
            for step in 1...20 {
                simulation.at(Self.release + .milliseconds(250 * step), 0) {
                    $0.want("a", waitLimit: .zero, for: .zero)
                }
            }
            var tokens: [FencingToken] = []
            simulation.after(Self.release + .seconds(15)) {
                tokens = simulation.users.filter { $0.process.number > 6 }.compactMap(\.token)
            }
            simulation.run()
            #expect(simulation.violation == nil, "seed \(seed)")
            #expect(tokens.count == 6, "seed \(seed)")
            #expect(tokens == tokens.sorted(), "seed \(seed)")
        }
    }
}
