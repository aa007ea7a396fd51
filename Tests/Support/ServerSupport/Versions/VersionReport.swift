/// What was seen when two versions contended for one name.
package struct VersionReport: Sendable {
    /// A time at which a user had the lock.
    struct Turn: Sendable {
        let version: String
        /// From the start of the process to the lock.
        let wait: Duration
        /// Whether the process said that it waited.
        let hasQueued: Bool
    }

    private let store: String
    private let crowd: VersionContest.Crowd
    private let turns: [Turn]
    /// Broken promises.
    package let violations: [String]

    private static let versions = ["earlier", "present"]
    /// Both have as many users, which are served in turn.
    private static let largestRatio = 3

    init(store: String, crowd: VersionContest.Crowd, turns: [Turn], violations: [String]) {
        (self.store, self.crowd, self.turns) = (store, crowd, turns)
        let counts = Self.versions.map { version in turns.count { $0.version == version } }
        let isFair = counts[0] * Self.largestRatio >= counts[1] && counts[1] * Self.largestRatio >= counts[0]
        self.violations =
            violations
            + (isFair ? [] : ["fairness: \(counts[0]) turns of the earlier, \(counts[1]) of the present version"])
    }

    /// How often a process had the lock directly after one of the other version, and had waited in the queue for it.
    package var handOvers: Int {
        zip(turns, turns.dropFirst()).count { $0.version != $1.version && $1.hasQueued }
    }
}

extension VersionReport: CustomStringConvertible {
    /// The lines of a table: store, users, version, turns, those that the other version handed over, the longest wait
    /// in ms, and broken promises of both.
    package var description: String {
        Self.versions.map { version in
            let own = turns.filter { $0.version == version }
            let taken = zip(turns, turns.dropFirst()).count {
                $0.version != version && $1.version == version && $1.hasQueued
            }
            let longest = (own.map(\.wait).max() ?? .zero) / .milliseconds(1)
            let kind = store.prefix { $0 != ":" }
            return
                "| \(kind) | \(crowd.rawValue) | \(version) | \(own.count) | \(taken) | \(Int(longest)) | \(violations.count) |"
        }.joined(separator: "\n")
    }
}
