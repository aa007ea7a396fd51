import DistributedLocksTesting
import Testing

@Suite struct RunShrinkerTests {
    private let large = SimulatedRun(
        seed: 99,
        processes: 7,
        requests: 120,
        faults: 40,
        troubles: ["cuts", "jumps", "lags", "pauses", "slowness"]
    )

    /// Fails if the run has enough of everything, whatever the seed.
    private func failure(in run: SimulatedRun) -> RunFailure? {
        let fails =
            run.troubles.isSuperset(of: ["cuts", "pauses"]) && run.processes >= 2 && (run.requests ?? 0) >= 11
            && (run.faults ?? 0) >= 3
        return fails ? RunFailure(run, "two hold it") : nil
    }

    @Test func `What a failure does not need is left out`() throws {
        let shrunk = try #require(RunShrinker().shrink(large, failure))
        let needed = SimulatedRun(
            seed: 99,
            processes: 2,
            requests: 11,
            faults: 3,
            troubles: ["cuts", "pauses"]
        )
        #expect(shrunk.failure.run == needed)
        #expect(shrunk.isMinimal)
        #expect(shrunk.from == large)
    }

    @Test func `A run that does not fail has nothing to make smaller`() {
        #expect(RunShrinker().shrink(large) { _ in nil } == nil)
    }

    @Test(arguments: [1, 2, 10, 20])
    func `A shrinker makes no more runs than allowed, and its result still fails`(_ maximum: Int) throws {
        var shrinker = RunShrinker()
        shrinker.maximumRuns = maximum
        var runs = 0
        let shrunk = try #require(
            shrinker.shrink(large) { run in
                runs += 1
                return failure(in: run)
            }
        )
        #expect(runs == shrunk.runs)
        #expect(runs <= maximum)
        #expect(failure(in: shrunk.failure.run) != nil)
        #expect(!shrunk.isMinimal)
    }

    @Test func `Another seed may have the smaller run`() throws {
        let shrunk = try #require(
            RunShrinker().shrink(large) { run in
                run == large || run.seed == 2 && run.troubles.contains("cuts") ? RunFailure(run, "lost") : nil
            }
        )
        #expect(shrunk.failure.run == SimulatedRun(seed: 2, requests: 0, faults: 0, troubles: ["cuts"]))
    }

    @Test func `The report has the broken promise, the run, and how to repeat it`() throws {
        let shrunk = try #require(RunShrinker().shrink(large, failure))
        let report = shrunk.report(repeatedBy: { "tell '\($0)'" }, timeline: ["first", "second"])
        let lines = report.split(separator: "\n").map(String.init)
        #expect(lines.first == "two hold it")
        #expect(lines[1].contains("seed=99 processes=2 requests=11 faults=3 troubles=cuts,pauses"))
        #expect(lines[3] == "to repeat it: tell 'seed=99 processes=2 requests=11 faults=3 troubles=cuts,pauses'")
        #expect(lines.suffix(2) == ["first", "second"])
    }

    @Test func `A simulation is made smaller, always to the same run`() throws {
        func failure(in run: SimulatedRun) -> RunFailure? {
            let simulation = ToySimulation(run)
            simulation.run()
            return simulation.violation.map { RunFailure(simulation.executedRun, $0) }
        }
        let first = try #require(
            (0..<100).lazy.map {
                SimulatedRun(seed: $0, processes: 5, troubles: ["cuts", "jumps", "pauses"])
            }.compactMap(failure).first
        )
        let shrunk = try #require(RunShrinker().shrink(first.run, failure))
        #expect(shrunk == RunShrinker().shrink(first.run, failure))
        #expect(shrunk.failure.run.troubles == ["pauses"])
        #expect(shrunk.failure.run.processes == 2)
        #expect(shrunk.failure.violation.hasPrefix("exclusion"))
        #expect((2...20).contains(shrunk.failure.run.requests ?? 0))
        #expect((1...3).contains(shrunk.failure.run.faults ?? 0))
        let again = ToySimulation(shrunk.failure.run, isTraced: true)
        again.run()
        #expect(again.violation == shrunk.failure.violation)
    }
}
