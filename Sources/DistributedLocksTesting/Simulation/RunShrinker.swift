/// Finds a small run that fails, beginning with a large one.
///
/// ```swift
/// let shrunk = RunShrinker().shrink(run) { run in
///     let simulation = MySimulation(run)
///     simulation.run()
///     return simulation.violation.map { RunFailure(simulation.executedRun, $0) }
/// }
/// ```
///
/// It leaves out kinds of faults, processes, requests and faults, one after the other, and continues with each smaller
/// run that fails, until nothing can be left out. A smaller run takes another course as soon as something is missing,
/// so some other seeds are tried as well. The same run and closure have the same result, and the closure is called
/// ``maximumRuns`` times at most.
public struct RunShrinker: Sendable {
    /// The largest number of runs. 600 by default.
    public var maximumRuns = 600
    /// How many other seeds, from zero, are tried for each smaller run. 3 by default.
    public var otherSeeds: UInt64 = 3

    /// Makes a shrinker.
    public init() {}

    /// Makes a failing run smaller.
    ///
    /// - Parameters:
    ///   - run: The failing run.
    ///   - failure: Repeats a run, and returns its failure; `nil` if it does not fail, or fails in another way.
    /// - Returns: The smallest failing run that was found; `nil` if `run` does not fail.
    public func shrink(_ run: SimulatedRun, _ failure: (SimulatedRun) -> RunFailure?) -> ShrunkRun? {
        guard maximumRuns > 0, var best = failure(run) else { return nil }
        var runs = 1
        var triedInVain = 0
        var way = 0
        while triedInVain < Self.ways.count {
            var smaller: RunFailure?
            search: for candidate in Self.ways[way](best.run) {
                for seed in seeds(best.run.seed) {
                    guard runs < maximumRuns else {
                        return ShrunkRun(failure: best, from: run, runs: runs, isMinimal: false)
                    }
                    runs += 1
                    smaller = failure(Self.changed(candidate) { $0.seed = seed })
                    if smaller != nil { break search }
                }
            }
            if let smaller {
                (best, triedInVain) = (smaller, 0)
            } else {
                triedInVain += 1
                way = (way + 1) % Self.ways.count
            }
        }
        return ShrunkRun(failure: best, from: run, runs: runs, isMinimal: true)
    }

    private func seeds(_ seed: UInt64) -> [UInt64] { [seed] + (0..<otherSeeds).filter { $0 != seed } }

    /// The ways to make a run smaller; each takes the largest step first.
    private static let ways: [@Sendable (SimulatedRun) -> [SimulatedRun]] = [
        withFewerTroubles,
        { run in fewer(run.processes, atLeast: 1).map { number in changed(run) { $0.processes = number } } },
        { run in fewer(run.requests ?? 0, atLeast: 0).map { number in changed(run) { $0.requests = number } } },
        { run in fewer(run.faults ?? 0, atLeast: 0).map { number in changed(run) { $0.faults = number } } },
    ]

    private static func changed(
        _ run: SimulatedRun,
        _ change: (inout SimulatedRun) -> Void
    ) -> SimulatedRun {
        var changed = run
        change(&changed)
        return changed
    }

    /// Without any, without one half or the other, and without each one.
    @Sendable private static func withFewerTroubles(_ run: SimulatedRun) -> [SimulatedRun] {
        let troubles = run.troubles.sorted()
        guard !troubles.isEmpty else { return [] }
        let half = troubles.count / 2
        var choices: [[String]] = [[]]
        if half > 0 { choices += [Array(troubles[..<half]), Array(troubles[half...])] }
        if troubles.count > 2 { choices += troubles.map { one in troubles.filter { $0 != one } } }
        return choices.map { choice in changed(run) { $0.troubles = Set(choice) } }
    }

    /// Smaller numbers: the smallest, half of them, three quarters, and one less.
    private static func fewer(_ number: Int, atLeast least: Int) -> [Int] {
        var numbers: [Int] = []
        for smaller in [least, number / 2, number * 3 / 4, number - 1]
        where smaller >= least && smaller < number && !numbers.contains(smaller) {
            numbers.append(smaller)
        }
        return numbers
    }
}

/// A run that breaks a promise.
public struct RunFailure: Hashable, Sendable {
    /// The run, with as many requests and faults as there were until the failure.
    public var run: SimulatedRun
    /// The broken promise.
    public var violation: String

    /// Makes a failure.
    public init(_ run: SimulatedRun, _ violation: String) {
        self.run = run
        self.violation = violation
    }
}

/// The result of a ``RunShrinker``.
public struct ShrunkRun: Hashable, Sendable {
    /// The smallest failing run, and its failure.
    public let failure: RunFailure
    /// The run at the beginning.
    public let from: SimulatedRun
    /// The number of runs.
    public let runs: Int
    /// Whether all smaller runs that the shrinker knows were tried; otherwise the limit of runs was reached.
    public let isMinimal: Bool

    /// The failure for people: the broken promise, the smallest run, how to repeat it, and its events.
    ///
    /// - Parameters:
    ///   - command: Returns the command that repeats a run, for the text of the run.
    ///   - timeline: The events of the smallest run, a line for each.
    /// - Returns: Several lines.
    public func report(repeatedBy command: (String) -> String, timeline: [String]) -> String {
        let end = isMinimal ? "no smaller run was found" : "there may be a smaller one"
        return """
            \(failure.violation)
            smallest run that fails: \(failure.run)
            found in \(runs) runs from: \(from); \(end)
            to repeat it: \(command("\(failure.run)"))
            \(timeline.joined(separator: "\n"))
            """
    }
}
