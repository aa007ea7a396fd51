import DistributedLocksTesting
import Testing

/// What every simulation has to satisfy besides the guarantees of the lock: its runs must be repeatable.
package enum SimulationProperty: CaseIterable, Sendable {
    case sameSeedMakesSameRun
    case repeatsGivenRun

    /// Includes `repeatsGivenRun` only if `DLOCK_RUN` names a run to repeat.
    package static var allCases: [Self] {
        [.sameSeedMakesSameRun] + (SimulationSeeds.givenRun == nil ? [] : [.repeatsGivenRun])
    }
}

/// The tests that the simulation of every store has to pass.
///
/// A seed decides all events of a run. A checker reports each broken promise (a guarantee of the lock, such as mutual
/// exclusion) as a `violation`. A `SimulatedRun` is a seed with limits on processes, requests and troubles (kinds of
/// faults), by which a failing run is made smaller.
extension SeededSimulation {
    /// Expects that no run of these seeds breaks a promise, and that the runs have enough grants to be meaningful. The
    /// seeds below ten are also checked for memory leaks.
    package static func expectPromises(in seeds: Range<UInt64>) async {
        var grants = 0
        for seed in seeds {
            let parts: [(name: String, object: WeakReference)]
            do {
                let simulation = Self(seed: seed)
                simulation.run()
                grants += simulation.checker.grants
                if simulation.violation != nil { Issue.record("\(report(simulation))") }
                parts = simulation.weakParts
            }
            let remains = parts.filter { $0.object.isAlive }.map(\.name)
            if seed < 10 { #expect(remains == [], "seed \(seed)") }
            // Other tests need a processor, too.
            await Task.yield()
        }
        #expect(grants > 3 * seeds.count || seeds.count < 25, "these are not worth running")
    }

    package static func expect(_ property: SimulationProperty) async throws {
        switch property {
        case .sameSeedMakesSameRun: await expectRepeatableRuns()
        case .repeatsGivenRun: try expectPromisesInGivenRun()
        }
    }

    /// Expects the same timeline from the same seed, and from the run's description: both with the limits that the seed
    /// has planned, and with those that the run has reached.
    private static func expectRepeatableRuns() async {
        for seed: UInt64 in 0..<(SimulationSeeds.areMany ? 50 : 3) {
            let drawn = Self(seed: seed, isTraced: true)
            let timeline = drawn.timeline()
            #expect(Self(seed: seed, isTraced: true).timeline() == timeline)
            for run in seed < (SimulationSeeds.areMany ? 5 : 2) ? [drawn.plannedRun, drawn.executedRun] : [] {
                #expect(Self(run, isTraced: true).timeline() == timeline)
            }
            await Task.yield()
        }
    }

    /// The run of `DLOCK_RUN` breaks no promise.
    private static func expectPromisesInGivenRun() throws {
        let text = try #require(SimulationSeeds.givenRun)
        let simulation = Self(try #require(SimulatedRun(text)), isTraced: true)
        let timeline = simulation.timeline()
        if simulation.violation != nil { Issue.record("\(timeline)") }
    }

    /// Finds a run that fails because of a flaw (a deliberate bug). Expects that the report has a smaller run that
    /// still fails, and the command that repeats it.
    package static func expectSmallerRun(with flaw: Conditions.Flaw, firstSeed: UInt64 = 0) async throws {
        let found = await first(of: firstSeed..<1_000, with: flaw) { $0.plannedRun.troubles.count > 2 }
        let failed = try #require(found)
        let (first, report) = (failed.executedRun, report(failed, maximumRuns: 40))
        let head = "smallest run that fails: "
        let line = try #require(report.split(separator: "\n").first { $0.hasPrefix(head) })
        let smallest = try #require(SimulatedRun(String(line.dropFirst(head.count))))
        #expect(smallest.troubles.count < first.troubles.count)
        #expect(smallest.processes <= first.processes)
        #expect(failure(in: smallest, flaw) != nil)
        #expect(report.contains("DLOCK_RUN='\(smallest)' scripts/test --filter \(Self.self)Tests"))
        #expect(report.contains(" requests "))
    }
}
