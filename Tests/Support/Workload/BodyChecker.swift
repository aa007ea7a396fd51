import DistributedLocks

/// Judges the bodies of all processes of a ``Workload`` together. Events of different processes may come in any order.
package struct BodyChecker: Sendable {
    private typealias Hold = WorkloadEvent.Hold

    /// How long a body may go on after a forced release, in nanoseconds.
    private let forceDelay: Int64
    private var holds: [String: Hold] = [:]
    private var forces: [String: (names: [String], time: ClosedRange<Int64>)] = [:]
    private var losses: [(name: String, time: ClosedRange<Int64>)] = []
    private var runs: [(slot: String, time: ClosedRange<Int64>)] = []
    private var successes: Set<String> = []
    private var reportedSuccesses: Set<String> = []
    private var starts: [(number: UInt64, isRerun: Bool, time: ClosedRange<Int64>)] = []
    private var turns: [WorkloadEvent.PoolTurn] = []
    private var wrongOrders: [(text: String, names: [String], time: ClosedRange<Int64>)] = []
    private var dataLosses: [ClosedRange<Int64>] = []
    private var noteLosses: [ClosedRange<Int64>] = []
    private var undoneTimes: [ClosedRange<Int64>] = []
    /// The violations that the processes have seen themselves.
    package private(set) var reported: [String] = []
    /// How the calls of each kind have ended.
    package private(set) var outcomes: [WorkloadCall.Kind: Set<String>] = [:]

    package init(forceDelay: Duration) { self.forceDelay = Int64(forceDelay / .nanoseconds(1)) }

    package var holdCount: Int { holds.count }

    package mutating func take(_ event: WorkloadEvent) {
        switch event {
        case .held(let id, let hold): holds[id] = hold
        case .forced(let id, let names, let time): forces[id] = (names, time)
        case .lost(let name, let time): losses.append((name, time))
        case .ran(let slot, let time): runs.append((slot, time))
        case .succeeded(let slot): successes.insert(slot)
        case .reportedDone(let slot): reportedSuccesses.insert(slot)
        case .started(let number, let isRerun, let time): starts.append((number, isRerun, time))
        case .misordered(let text, let names, let time): wrongOrders.append((text, names, time))
        case .served(let turn): turns.append(turn)
        case .dataLost(let time):
            dataLosses.append(time)
            noteLosses.append(time)
        case .notesLost(let time): noteLosses.append(time)
        case .rolledBack(let time): undoneTimes.append(time)
        case .ended(let kind, let outcome): outcomes[kind, default: []].insert(outcome)
        case .violation(let text): reported.append(text)
        }
    }

    package var violations: [String] {
        let unexplained = losses.filter { loss in !forces(of: loss.name).contains { $0.overlaps(loss.time) } }
        return [reported, overlaps, overtakings, unexplainedOrders, repeatedRuns, rollbacks].flatMap(\.self)
            + unexplained.map { "\($0.name) is lost without a cause" }
            + reportedSuccesses.subtracting(successes).sorted().map { "slot \($0) is reported done without a success" }
    }

    private var overlaps: [String] {
        var (active, found): ([Hold], [String]) = ([], [])
        for (_, hold) in holds.sorted(by: { ($0.value.order, $0.key) < ($1.value.order, $1.key) }) {
            let now = hold.time.lowerBound
            active.removeAll { $0.time.upperBound <= now }
            active.append(hold)
            let together = active.filter { $0.name == hold.name }
            if Self.conflict(together), Self.conflict(together.filter { !isExcused($0, at: now) }) {
                found.append("bodies overlap: \(together)")
            }
        }
        return found
    }

    /// A later request of a pool may take only what no earlier waiter can use, unless there is room for both.
    private var overtakings: [String] {
        let removals = forces(of: "gpu:pool")
        return turns.flatMap { first -> [String] in
            guard let queued = first.queued, !removals.contains(where: { $0.overlaps(first.time) }) else { return [] }
            return turns.filter { queued < $0.time.lowerBound && $0.entry < first.entry }
                .filter { $0.got.contains(where: first.list.contains) && !mayHaveRoom(for: $0, beside: first) }
                .map { "\($0) has overtaken \(first)" }
        }
    }

    /// Whether both have the same list, and it suffices for them and for the bodies that ran throughout the later call.
    private func mayHaveRoom(for later: WorkloadEvent.PoolTurn, beside first: WorkloadEvent.PoolTurn) -> Bool {
        guard later.list == first.list else { return false }
        let taken = first.list.count { resource in
            holds.values.contains { hold in
                hold.name == "gpu:pool:\(resource)" && hold.time.lowerBound < later.time.lowerBound
                    && later.time.upperBound < hold.time.upperBound
                    && !forces(of: "gpu").contains { $0.overlaps(hold.asked...hold.time.upperBound) }
            }
        }
        return taken + first.got.count + later.got.count <= first.list.count
    }

    private var unexplainedOrders: [String] {
        let unexplained = wrongOrders.filter { wrong in
            !wrong.names.flatMap(forces(of:)).contains { $0.overlaps(wrong.time) }
        }
        return unexplained.map(\.text)
    }

    private static func conflict(_ holds: [Hold]) -> Bool {
        let owners = Set(holds.map(\.owner)).count
        guard owners > 1 else { return false }
        guard Set(holds.map(\.mode)).count == 1 else { return true }
        return switch LockMode(word: holds[0].mode[...]) {
        case .shared: false
        case .permit(let limit): owners > limit
        default: true
        }
    }

    /// Whether the claim may have been removed without its holder's knowledge.
    private func isExcused(_ hold: Hold, at now: Int64) -> Bool {
        dataLosses.contains { $0.overlaps(hold.asked...now) }
            || forces(of: hold.name).contains { force in
                let removal = force.upperBound == .max ? now : max(now, force.upperBound)
                let isInTime = hold.hasEnded || hold.time.upperBound - removal <= forceDelay
                let isUndone = undoneTimes.contains { $0.overlaps(force) }
                return force.overlaps(hold.asked...now) && (isInTime || isUndone)
            }
    }

    private func forces(of name: String) -> [ClosedRange<Int64>] {
        forces.values.filter { $0.names.contains(name) }.map(\.time)
    }

    /// A forced release excuses only work that may have passed its check before the higher number was stored.
    private var rollbacks: [String] {
        let forces = forces(of: "release")
        return starts.filter { !$0.isRerun }.compactMap { late in
            starts.first { first in
                guard first.number > late.number, first.time.upperBound < late.time.upperBound else { return false }
                let time = min(first.time.lowerBound, late.time.lowerBound)...late.time.upperBound
                let isForced = first.time.overlaps(late.time) && forces.contains { $0.overlaps(late.time) }
                return !isForced && !noteLosses.contains { $0.overlaps(time) }
            }.map { "\(late) has started after \($0)" }
        }
    }

    private var repeatedRuns: [String] {
        let runs = runs.sorted { $0.time.upperBound < $1.time.upperBound }
        return runs.enumerated().compactMap { index, run in
            guard let first = runs[..<index].last(where: { $0.slot == run.slot }) else { return nil }
            let time = min(first.time.lowerBound, run.time.lowerBound)...run.time.upperBound
            return noteLosses.contains { $0.overlaps(time) } ? nil : "the job of slot \(run.slot) has run twice"
        }
    }
}

extension WorkloadEvent.Hold {
    /// By the start. Simulated time stands still between steps, so a hold without length comes first.
    fileprivate var order: Int64 { time.lowerBound * 2 + (time.lowerBound == time.upperBound ? 0 : 1) }
}
