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
        var found: CutSweep.Outcome?
        let report = CutSweep(reach: SimulationSeeds.areMany && flaw == nil ? 3 : 0).run { cuts in
            // One failure is enough to show a flaw.
            if let found { return found }
            let simulation = tell(cuts)
            let outcome = CutSweep.Outcome(requests: simulation.servers.cuts.requests, violation: simulation.violation)
            if flaw != nil, outcome.violation != nil { found = outcome }
            return outcome
        }
        #expect(tell([]).checker.grants == scene.grants)
        #expect(report.isComplete)
        let story = report.failures.first.flatMap { tell($0.cuts, isTraced: true).trace } ?? []
        #expect(report.failures.isEmpty == (flaw == nil), "\(report)\n\(story.joined(separator: "\n"))")
    }
}
