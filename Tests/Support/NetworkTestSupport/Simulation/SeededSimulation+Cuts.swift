import DistributedLocksTesting
import Testing

extension SeededSimulation {
    /// Runs a scene once for each cut of a connection; with `DLOCK_SEEDS` also with a second cut within the next few
    /// requests. No promise may break; with a flaw, one has to.
    package static func expectSweep(of scene: CutScene, in conditions: Conditions, flaw: Conditions.Flaw? = nil) {
        func tell(_ cuts: [SimulatedCut], isTraced: Bool = false) -> Self {
            let simulation = Self(SimulationPlan(conditions, flaw: flaw, scene: scene), isTraced: isTraced)
            simulation.servers.cuts = SimulatedCuts(cuts)
            simulation.run()
            return simulation
        }
        // Later requests are the pings of idle connections.
        let lastRequest = SimulationSeeds.areMany ? .max : requestsUntilIdle(in: scene, conditions)
        var found: CutSweep.Outcome?
        let report = CutSweep(reach: SimulationSeeds.areMany && flaw == nil ? 3 : 0).run { cuts in
            // One failure is enough to show a flaw.
            if let found { return found }
            if flaw == nil, !cuts.allSatisfy(scene.includes) { return CutSweep.Outcome(requests: 0, violation: nil) }
            let simulation = tell(cuts)
            let requests = min(simulation.servers.cuts.requests, lastRequest)
            let outcome = CutSweep.Outcome(requests: requests, violation: simulation.violation)
            if flaw != nil, outcome.violation != nil { found = outcome }
            return outcome
        }
        #expect(tell([]).checker.grants == scene.grants)
        #expect(report.isComplete)
        let story = report.failures.first.flatMap { tell($0.cuts, isTraced: true).trace } ?? []
        #expect(report.failures.isEmpty == (flaw == nil), "\(report)\n\(story.joined(separator: "\n"))")
    }

    /// How many requests a scene has without cuts, until shortly after its last user is done.
    private static func requestsUntilIdle(in scene: CutScene, _ conditions: Conditions) -> Int {
        let simulation = Self(SimulationPlan(conditions, flaw: nil, scene: scene), isTraced: false)
        var requests = Int.max
        // All users have begun after half a second.
        for tenths in 5..<Int(conditions.storm / .milliseconds(100)) {
            simulation.after(.milliseconds(100 * tenths)) {
                guard simulation.users.allSatisfy({ $0.stage == .done }) else { return }
                simulation.after(.milliseconds(100)) { requests = min(requests, simulation.servers.cuts.requests) }
            }
        }
        simulation.run()
        return requests
    }
}
