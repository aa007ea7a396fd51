package import DistributedLocksTesting
import HistoryChecking

/// A simulation of which a seed decides everything, and a ``SimulatedRun`` the limits.
package protocol SeededSimulation: StoreSimulation {
    /// What the simulation is about.
    associatedtype Conditions: SimulationConditions

    /// The plan that the simulation was made with.
    var setup: SimulationPlan<Conditions> { get }

    /// Makes a simulation that has not begun.
    init(_ plan: SimulationPlan<Conditions>, isTraced: Bool)
}

extension SeededSimulation {
    package var conditions: Conditions { setup.conditions }

    /// What is wrong.
    package var flaw: Conditions.Flaw? { setup.flaw }

    /// Makes a simulation that has not begun, of which everything is drawn.
    ///
    /// - Parameters:
    ///   - seed: What decides everything.
    ///   - flaw: What is wrong.
    ///   - isTraced: Whether events are recorded.
    package init(seed: UInt64, flaw: Conditions.Flaw? = nil, isTraced: Bool = false) {
        self.init(SimulationPlan(seed: seed, flaw: flaw), isTraced: isTraced)
    }

    /// Makes a simulation that has not begun, within limits.
    package init(_ plannedRun: SimulatedRun, flaw: Conditions.Flaw? = nil, isTraced: Bool = false) {
        self.init(SimulationPlan(seed: plannedRun.seed, within: plannedRun, flaw: flaw), isTraced: isTraced)
    }

    // MARK: Memory

    /// What must not stay in memory after its end.
    var weakParts: [(name: String, object: WeakReference)] {
        var parts: [(name: String, object: WeakReference)] = []
        parts.append(("the simulation", WeakReference(self)))
        parts.append(("the servers", WeakReference(servers)))
        for process in storeProcesses {
            parts.append(("process \(process.number)", WeakReference(process)))
            parts.append(("the service of process \(process.number)", WeakReference(process.service)))
        }
        return parts
    }

    // MARK: Many runs

    /// Runs simulations with a flaw until it is found.
    ///
    /// - Returns: The simulation in which a promise is broken; `nil` if there is none.
    package static func first(of seeds: Range<UInt64>, with flaw: Conditions.Flaw, where isTold: (Self) -> Bool) async
        -> Self?
    {
        for seed in seeds {
            let simulation = Self(seed: seed, flaw: flaw)
            guard isTold(simulation) else { continue }
            simulation.run()
            if simulation.violation != nil { return simulation }
            await Task.yield()
        }
        return nil
    }

    /// The failure of a run; `nil` if it does not fail.
    package static func failure(in plannedRun: SimulatedRun, _ flaw: Conditions.Flaw? = nil) -> RunFailure? {
        let simulation = Self(plannedRun, flaw: flaw)
        simulation.run()
        return simulation.violation.map { RunFailure(simulation.executedRun, $0) }
    }

    /// What happens from the beginning to the end.
    package func timeline() -> String {
        run()
        return ([violation ?? "all is well"] + (trace ?? [])).joined(separator: "\n")
    }

    /// Makes a failed run smaller, and reports how to repeat it and what users saw.
    package static func report(_ failed: Self, maximumRuns: Int = 600) -> String {
        var shrinker = RunShrinker()
        shrinker.maximumRuns = maximumRuns
        guard let shrunk = shrinker.shrink(failed.executedRun, { failure(in: $0, failed.flaw) }) else {
            return "seed \(failed.seed): \(failed.violation ?? ""), and not again with \(failed.executedRun)"
        }
        let smallest = Self(shrunk.failure.run, flaw: failed.flaw, isTraced: true)
        smallest.run()
        let timeline = ["what users saw:"] + smallest.checker.events.map(\.description)
        return shrunk.report(
            repeatedBy: { "DLOCK_RUN='\($0)' scripts/test --filter \(Self.self)Tests" },
            timeline: timeline + ["everything:"] + (smallest.trace ?? [])
        )
    }
}
