import DistributedLocks
import HistoryChecking
import Workload

/// What was found in chaos.
package struct ChaosReport: Sendable, CustomStringConvertible {
    /// What happened around the faults of one kind.
    private struct Row {
        var count = 0
        var grants = 0
        var losses = 0
        /// The longest time from the end of a fault to a grant of each lock, in nanoseconds.
        var recovery = 0
    }

    /// A run with fewer grants shows too little.
    static let fewestGrants = 51

    /// Broken promises.
    package private(set) var violations: [String] = []
    /// How often locks were granted.
    package private(set) var grants = 0
    /// How many of these grants were those of peers: other libraries, and `dlock`.
    private let foreignGrants: Int
    /// How many faults happened.
    package var faults: Int { rows.values.reduce(0) { $0 + $1.count } }

    private var rows: [String: Row] = [:]
    private var losses: [String: Int] = [:]
    private var promises: [LockViolation.Promise: Int] = [:]
    private let seed: UInt64
    private(set) var bodies: BodyChecker

    init(
        _ options: ChaosOptions,
        _ records: [ChaosRecord],
        _ transcripts: [ChaosTranscript],
        peers: [ChaosHold],
        faultsEnded: Int,
        finished: Int,
        remains: [String]
    ) {
        seed = options.seed
        // The longest lease is a detached one of twice the usual length, or a ZooKeeper session.
        bodies = BodyChecker(forceDelay: options.ttl * 3)
        for event in transcripts.flatMap(\.workload) { bodies.take(event) }
        for record in records where record.fault.loss == .everything {
            bodies.take(.dataLost(Int64(record.begin)...Int64(record.end)))
        }
        for record in records where record.fault.loss == .notes {
            bodies.take(.notesLost(Int64(record.begin)...Int64(record.end)))
        }
        for record in records where record.fault.loss == .recentChanges {
            bodies.take(.rolledBack(Int64(record.begin)...Int64(record.end)))
        }
        foreignGrants = peers.count
        let holds = transcripts.flatMap(\.holds) + peers
        var events = transcripts.flatMap(\.events) + peers.map(Self.request)
        for hold in holds { events += Self.events(of: hold, records, ttl: options.ttl) }
        events.append(LockEvent(.faultsEnded, at: .nanoseconds(faultsEnded)))
        events += remains.map { LockEvent(.remains($0), at: .nanoseconds(finished)) }

        var checker = HistoryChecker(LockPromises(livenessLimit: options.livenessLimit))
        checker.take(events.sorted { ($0.time, $0.kind.rank) < ($1.time, $1.kind.rank) })
        checker.finish(at: .nanoseconds(finished))
        violations = checker.violations.map { Self.describe($0, holds, records) } + bodies.violations
        for violation in checker.violations { promises[violation.promise, default: 0] += 1 }
        grants = checker.grants
        for transcript in transcripts where !transcript.isKilled && !transcript.isFinished {
            violations.append("answers: process \(transcript.process) has not come to its end")
        }
        count(records, holds, transcripts.flatMap(\.losses), options.allNames)
    }

    /// A broken promise, what it is about, and the faults around that.
    private static func describe(
        _ violation: LockViolation,
        _ holds: [ChaosHold],
        _ records: [ChaosRecord]
    ) -> String {
        let found = holds.filter { violation.requests.contains($0.id) }
        guard let begin = found.map(\.asked).min(), let end = found.map(\.end).max() else { return "\(violation)" }
        let around = records.filter { $0.end > begin && $0.begin < end }
        return (["\(violation)"] + found.map(\.description) + around.map(\.description)).joined(separator: "\n  ")
    }

    /// The request of a peer, which writes down only what it has held.
    private static func request(for hold: ChaosHold) -> LockEvent {
        let asked = LockEvent.Kind.asked(
            hold.id,
            process: hold.process,
            name: hold.name,
            mode: hold.mode,
            .limited
        )
        return LockEvent(asked, at: .nanoseconds(hold.start))
    }

    private static func events(of hold: ChaosHold, _ records: [ChaosRecord], ttl: Duration) -> [LockEvent] {
        var rest: ChaosHold? = hold
        for record in records where record.fault.loss == .everything {
            rest = rest?.without(record.begin...record.end)
        }
        // Other libraries have no tokens, and ignore the restart grace. So they may meet a holder from before the loss.
        for record in records where record.fault.loss == .notes && hold.token == nil {
            rest = rest?.without(record.begin...record.end + Int(ttl / .nanoseconds(1)))
        }
        guard let rest else {
            let denied = LockEvent.Kind.denied(hold.id, reason: "the servers may have forgotten the grant")
            return [LockEvent(denied, at: .nanoseconds(hold.start))]
        }
        let end = Duration.nanoseconds(max(rest.end, rest.start + 1))
        let token = rest.token.map { FencingToken(rawValue: $0) }
        let changes = rest.changes.map { LockEvent($0.kind, at: .nanoseconds($0.time)) }
        return [LockEvent(.granted(rest.id, token), at: .nanoseconds(rest.start))] + changes + [
            LockEvent(.releasing(rest.id), at: end),
            LockEvent(.released(rest.id), at: end),
        ]
    }

    /// Adds what else went wrong.
    mutating func add(_ failures: [String]) { violations += failures }

    private mutating func count(
        _ records: [ChaosRecord],
        _ holds: [ChaosHold],
        _ losses: [(time: Int, reason: String)],
        _ names: [String]
    ) {
        for (_, reason) in losses { self.losses[reason, default: 0] += 1 }
        let starts = names.map { name in holds.filter { $0.name == name }.map(\.start).sorted() }
        for (index, record) in records.enumerated() {
            let next = index + 1 < records.count ? records[index + 1].begin : Int.max
            var row = rows[record.fault.name] ?? Row()
            row.count += 1
            row.grants += holds.count { (record.begin..<next).contains($0.start) }
            row.losses += losses.count { (record.begin..<next).contains($0.time) }
            for starts in starts {
                // What comes after the next fault is for that to answer.
                guard let first = starts.first(where: { $0 >= record.end }), first < next else { continue }
                row.recovery = max(row.recovery, first - record.end)
            }
            rows[record.fault.name] = row
        }
    }

    /// A table of what happened.
    package var description: String {
        var lines = ["| fault | times | grants | leases lost | longest until a lock was granted again, ms |"]
        lines.append("|---|---:|---:|---:|---:|")
        for (name, row) in rows.sorted(by: { $0.key < $1.key }) {
            lines.append("| \(name) | \(row.count) | \(row.grants) | \(row.losses) | \(row.recovery / 1_000_000) |")
        }
        let (overlaps, disorder) = (promises[.exclusion] ?? 0, promises[.tokens] ?? 0)
        let others = violations.count - overlaps - disorder
        lines.append("")
        let theirs = "\(foreignGrants) of them of other libraries and of dlock"
        lines.append("seed \(seed): \(faults) faults, \(grants) grants, \(theirs)")
        lines.append("overlaps: \(overlaps), tokens out of order: \(disorder), other broken promises: \(others)")
        lines.append("workload: \(bodies.holdCount) holds by \(bodies.outcomes.count) kinds of calls")
        let reasons = losses.sorted { $0.key < $1.key }.map { "\($0.value) × \($0.key)" }
        lines.append("leases lost: \(reasons.isEmpty ? "none" : reasons.joined(separator: ", "))")
        return lines.joined(separator: "\n")
    }
}

extension LockEvent.Kind {
    /// The order of events of the same time: what ends comes before what begins.
    var rank: Int {
        switch self {
        case .releasing: 0
        case .released: 1
        case .asked: 2
        case .granted, .denied: 3
        default: 4
        }
    }
}
