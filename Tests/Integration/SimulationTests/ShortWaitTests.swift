import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing
import ZooKeeperLocks

@testable import KubernetesFake
@testable import ZooKeeperFake

/// A round trip takes 300 ms, and a new client's wait ends at each step of its request.
@Suite(.ownThread) struct ShortWaitTests {
    enum Store: CaseIterable {
        case kubernetes, zookeeper
    }

    private func makeSimulation(_ store: Store) -> StoreSimulation {
        switch store {
        case .kubernetes:
            return KubernetesSimulation(script: KubernetesConditions(storm: .seconds(20)))
        case .zookeeper:
            var usual = ZooKeeperScenario(.uncontended, .curator)
            usual.configuration.sessionTimeout = .seconds(10)
            let scenario = ZooKeeperScenario(
                ensemble: usual.ensemble,
                configuration: usual.configuration,
                processes: 2,
                latency: usual.latency,
                clockError: 0,
                storm: .seconds(20),
                troubles: []
            )
            var plan = SimulationPlan(scenario)
            plan.plannedRun.requests = 0
            return ZooKeeperSimulation(plan, isTraced: false)
        }
    }

    private func outcome(on store: Store, timeout: Duration, isHeld: Bool) -> String {
        let simulation = makeSimulation(store)
        simulation.latency = .milliseconds(150) ... .milliseconds(150)
        let outcome = Shared("none")
        if isHeld {
            simulation.after(.zero) {
                ScriptedHolds(capacity: 1).start(.exclusive, in: simulation.storeProcesses[0], for: .seconds(9))
            }
        }
        simulation.after(.seconds(5)) {
            let process = simulation.storeProcesses[1]
            Task(executorPreference: process.threads) { [service = process.service] in
                do {
                    try await service.withLock(ScriptedHolds.name, timeout: timeout) {}
                    outcome.withLock { $0 = "granted" }
                } catch let error as LockError {
                    outcome.withLock { $0 = error.kind }
                }
            }
        }
        simulation.run()
        #expect(simulation.violation == nil)
        return outcome.withLock { $0 }
    }

    @Test(arguments: Store.allCases)
    func `A free lock is never reported as held`(_ store: Store) {
        let timeouts = [100, 350, 650, 950, 1_250, 5_000].map { Duration.milliseconds($0) }
        let outcomes = timeouts.map { outcome(on: store, timeout: $0, isHeld: false) }
        #expect(Set(outcomes) == ["unreachable", "granted"], "\(outcomes)")
    }

    @Test(arguments: Store.allCases)
    func `A wait that has seen the holder times out`(_ store: Store) {
        // The first reply about the lock comes in time, and the second one does not. ZooKeeper first needs a session,
        // and the ACL to inherit.
        let timeout = Duration.milliseconds(store == .kubernetes ? 350 : 950)
        #expect(outcome(on: store, timeout: timeout, isHeld: true) == "timedOut")
    }
}
