import DistributedLocksTesting
import Foundation
import Testing
import Workload

/// `DLOCK_SEEDS` says how many schedules are run; `DLOCK_SEED` runs one of them, many times, since the order in which
/// tasks run differs from time to time.
@Suite struct ScheduleTests {
    private static let chunkSize = 500

    /// Leases expire in schedules with an even seed.
    static let chunks: [Range<UInt64>] = {
        let environment = ProcessInfo.processInfo.environment
        if let seed = environment["DLOCK_SEED"].flatMap(UInt64.init) {
            return Array(repeating: seed..<seed + 1, count: 1_000)
        }
        let count = environment["DLOCK_SEEDS"].flatMap(Int.init) ?? chunkSize
        return stride(from: 0, to: count, by: chunkSize).map { UInt64($0)..<UInt64(min($0 + chunkSize, count)) }
    }()

    // Two tests side by side are enough to keep the processors busy, and leave room for those that measure real time.
    @Test(.serialized, arguments: chunks.indices)
    func `Random schedules with expiring claims keep the invariants`(chunk: Int) async throws {
        try await run(Self.chunks[chunk], expires: true)
    }

    @Test(.serialized, arguments: chunks.indices)
    func `Random schedules with lasting claims keep the invariants`(chunk: Int) async throws {
        try await run(Self.chunks[chunk], expires: false)
    }

    private func run(_ seeds: Range<UInt64>, expires: Bool) async throws {
        var tally = Tally()
        var bodies = BodyChecker(forceDelay: .zero)
        for seed in seeds where (seed % 2 == 0) == expires {
            let schedule = try Schedule(seed: seed)
            try await schedule.run()
            tally.count(schedule.trials)
            for event in schedule.events.all { bodies.take(event) }
        }
        if seeds.count == Self.chunkSize {
            for kind in WorkloadCall.Kind.allCases {
                #expect(bodies.outcomes[kind]?.contains("returned") == true, "\(kind)")
            }
            #expect(Set(bodies.outcomes.values.joined()).isSuperset(of: ["cancelled", "busy", "timed out", "lost"]))
            let everything = Tally.everything(expires: expires)
            #expect(Set(tally.counts.keys) == everything, "all of it happens, and nothing else: \(tally.counts)")
        }
    }
}
