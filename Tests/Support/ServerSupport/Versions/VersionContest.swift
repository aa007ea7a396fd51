import DistributedLocks
import HistoryChecking
import TestSupport

/// Processes of an earlier `dlock` and of the present one that contend for one name of a store.
///
/// Each user runs `dlock run` again and again: so old and new processes hand the lock over to each other, and wake each
/// other. All that the users see goes into one history, which is checked for exclusion, for tokens that grow, and for
/// the order of the waiters: who waited in the queue before another user asked is served before it.
package struct VersionContest: Sendable {
    /// How the users of each version want to hold the name.
    package enum Crowd: String, CaseIterable, Sendable {
        case exclusive
        /// Readers, writers and holders of permits.
        case mixed = "all modes"

        var modes: [LockMode] {
            switch self {
            case .exclusive: [.exclusive, .exclusive, .exclusive]
            case .mixed: [.exclusive, .shared, .shared, .permit(of: 2), .permit(of: 2)]
            }
        }
    }

    private let store: String
    private let crowd: Crowd
    private let history = LockHistory(LockPromises(isFIFO: true))
    private let turns = Shared<[VersionReport.Turn]>([])

    private static let name = "contested"
    /// For so long that there is always a queue: the other users start their processes meanwhile.
    private static let hold = Duration.milliseconds(100)

    /// Lets all contend for a while.
    ///
    /// - Parameters:
    ///   - store: The URL of the store.
    ///   - crowd: Who takes part.
    ///   - earlier: The path of the earlier program.
    /// - Returns: What was seen.
    /// - Throws: If a process fails.
    package static func run(at store: String, _ crowd: Crowd, against earlier: String) async throws -> VersionReport {
        let contest = VersionContest(store: store, crowd: crowd)
        let end = ContinuousClock.now + EarlierVersion.duration
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (version, program) in [("earlier", earlier), ("present", PackageRoot.program("dlock"))] {
                for (number, mode) in crowd.modes.enumerated() {
                    group.addTask {
                        while ContinuousClock.now < end {
                            try await contest.takeTurn(version, program, process: "\(version) \(number)", mode)
                        }
                    }
                }
            }
            try await group.waitForAll()
        }
        contest.history.finish()
        let violations = contest.history.violations.map(\.description)
        return VersionReport(store: store, crowd: crowd, turns: contest.turns.withLock { $0 }, violations: violations)
    }

    private init(store: String, crowd: Crowd) {
        (self.store, self.crowd) = (store, crowd)
    }

    /// Runs a command under the lock. It says that it runs, and goes on until it gets an order to end: so what is
    /// recorded as held lies within the time at which the lock is held.
    private func takeTurn(_ version: String, _ program: String, process: String, _ mode: LockMode) async throws {
        let command = ["sh", "-c", "echo $DLOCK_TOKEN; read -r line"]
        let id = history.ask(process: process, name: Self.name, mode: mode)
        let start = ContinuousClock.now
        let dlock = try PeerProcess([program, "run", "--store", store] + mode.options + [Self.name, "--"] + command)
        var isQueued = false
        let details = { "; \(process) wrote \"\(dlock.errors)\"" }
        try await waitUntil("the lock for \(process)", details: details) {
            if !isQueued, dlock.errors.contains("waiting for \"\(Self.name)\"") {
                isQueued = true
                history.record(.queued(id))
            }
            return dlock.output.hasSuffix("\n")
        }
        let token = UInt64(dlock.output.dropLast()).map { FencingToken(rawValue: $0) }
        history.record(.granted(id, token))
        let turn = VersionReport.Turn(version: version, wait: ContinuousClock.now - start, hasQueued: isQueued)
        turns.withLock { $0.append(turn) }
        try await Task.sleep(for: Self.hold)
        history.record(.releasing(id))
        dlock.send()
        try await dlock.finished()
        history.record(.released(id))
    }
}

extension LockMode {
    /// The options of `dlock run` for it.
    fileprivate var options: [String] {
        switch self {
        case .exclusive: []
        case .shared: ["--shared"]
        case .permit(let limit): ["--permits", "\(limit)"]
        }
    }
}
