import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import KubernetesFake

@Suite(.ownThread) struct ReturningWaiterTests {
    @Test func `A waiter that was dropped during a pause fails if the semaphore has another limit by then`() {
        var conditions = KubernetesConditions(storm: .seconds(200))
        conditions.processes = 3
        conditions.troubles = ["a paused waiter"]
        let simulation = KubernetesSimulation(script: conditions)
        let holds = ScriptedHolds(capacity: 3)
        let outcomes = Recorder<String>()

        simulation.at(.zero, 0) { holds.start(.exclusive, in: $0, for: .seconds(20)) }
        simulation.at(.seconds(5), 1) { process in
            let service = process.service
            Task(executorPreference: process.threads) {
                do {
                    try await service.semaphore(ScriptedHolds.name, permits: 2).withPermit { _ in outcomes.add("held") }
                } catch {
                    outcomes.add("\(error)")
                }
            }
        }
        simulation.at(.seconds(10), 1) { $0.pause(for: .seconds(90)) }
        simulation.at(.seconds(70), 2) { holds.start(.permit, in: $0, for: .seconds(100)) }
        var outcomesWhileHeld: [String] = []
        simulation.after(.seconds(150)) { outcomesWhileHeld = outcomes.all }
        simulation.run()

        #expect(simulation.violation == nil)
        #expect(holds.completed == [0, 2])
        #expect(outcomesWhileHeld.count == 1)
        #expect(outcomesWhileHeld.first?.contains("3 permits") == true, "\(outcomesWhileHeld)")
    }
}
