import TestSupport

/// The lines that contestants have appended to one file, which orders them without the store; see `Peers/contestant.py`.
struct RefereeLog {
    struct Run: Equatable {
        var label: String
        /// In milliseconds since 1970.
        var period: Range<Int64>
    }

    /// One step of a leader.
    struct Step: Equatable {
        var label: String
        var term: UInt64
    }

    private(set) var runs: [Run] = []
    /// Who has written each line `hangs`.
    private(set) var hangs: [String] = []
    private(set) var steps: [Step] = []

    init(_ text: String) throws {
        // The last piece is empty, or is being written.
        for line in text.split(separator: "\n", omittingEmptySubsequences: false).dropLast() {
            guard read(line.split(separator: " ").map(String.init)) else { throw TestFailure("a bad line: \(line)") }
        }
    }

    private mutating func read(_ words: [String]) -> Bool {
        switch (words.first, words.count) {
        case ("ran", 4):
            guard let start = Int64(words[2]), let end = Int64(words[3]), start < end else { return false }
            runs.append(Run(label: words[1], period: start..<end))
        case ("hangs", 2):
            hangs.append(words[1])
        case ("leads", 3):
            guard let term = UInt64(words[2]) else { return false }
            steps.append(Step(label: words[1], term: term))
        default:
            return false
        }
        return true
    }

    /// The runs whose period overlaps that of another run.
    var repeatedRuns: [Run] {
        let sorted = runs.sorted { $0.period.lowerBound < $1.period.lowerBound }
        return zip(sorted, sorted.dropFirst()).filter { $0.period.overlaps($1.period) }.map(\.1)
    }

    /// The steps of a second leader: in another process's term, or after a later term has begun.
    ///
    /// A leader may have stalled between its check and its step, so each term is allowed one late step.
    var stepsOfSecondLeaders: [Step] {
        var leaders: [UInt64: String] = [:]
        var lateTerms: Set<UInt64> = []
        var latestTerm: UInt64 = 0
        var faults: [Step] = []
        for step in steps {
            let leader = leaders[step.term, default: step.label]
            leaders[step.term] = leader
            let isLateAgain = step.term < latestTerm && !lateTerms.insert(step.term).inserted
            if leader != step.label || isLateAgain { faults.append(step) }
            latestTerm = max(latestTerm, step.term)
        }
        return faults
    }
}
