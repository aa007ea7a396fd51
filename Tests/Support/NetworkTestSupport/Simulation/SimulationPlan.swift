package import DistributedLocksTesting

/// Everything that decides a run of a ``SeededSimulation``.
package struct SimulationPlan<Conditions: SimulationConditions> {
    package let conditions: Conditions
    /// The limits of the run.
    package var plannedRun: SimulatedRun
    /// The source from which the conditions were drawn.
    var random: SeededGenerator
    /// What is wrong.
    package let flaw: Conditions.Flaw?
    /// What users do; `nil` if that is drawn.
    let scene: CutScene?
    /// Odd seeds have the `Workload`. Every fourth of them has no faults, so that closing has to leave nothing.
    private(set) var hasWorkload = false

    /// The whole run of a seed, with conditions that are given.
    package init(_ conditions: Conditions, seed: UInt64 = 1, flaw: Conditions.Flaw? = nil, scene: CutScene? = nil) {
        (self.conditions, self.flaw, self.scene) = (conditions, flaw, scene)
        plannedRun = SimulatedRun(seed: seed, processes: conditions.processes, troubles: conditions.troubles)
        random = SeededGenerator(seed: seed)
    }

    /// A run whose conditions are drawn; within limits, if there are any.
    init(seed: UInt64, within limits: SimulatedRun? = nil, flaw: Conditions.Flaw?) {
        var random = SeededGenerator(seed: seed)
        var conditions = Conditions(from: &random, flaw: flaw)
        if flaw == nil, seed % 8 == 7 { conditions.troubles = [ProcessTrouble.closings.rawValue] }
        if let limits { (conditions.processes, conditions.troubles) = (limits.processes, limits.troubles) }
        let hasWorkload = flaw == nil && seed % 2 == 1
        if flaw == nil, seed % 16 >= 8 { conditions.enableRestartGrace(hasWorkload: hasWorkload) }
        self.init(conditions, seed: seed, flaw: flaw)
        (plannedRun, self.random) = (limits ?? plannedRun, random)
        self.hasWorkload = hasWorkload
    }
}
