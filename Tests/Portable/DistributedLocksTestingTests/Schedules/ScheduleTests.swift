import DistributedLocksTesting
import Foundation
import Testing
import Workload

/// `DLOCK_SEEDS` says how many schedules are run; `DLOCK_SEED` runs one of them, many times, since the order in which
/// tasks run differs from time to time.
@Suite struct ScheduleTests {
    private static let chunkSize = 500
    private static let chosenSeed = ProcessInfo.processInfo.environment["DLOCK_SEED"].flatMap(UInt64.init)

    /// Leases expire in schedules with an even seed.
    static let chunks: [Range<UInt64>] = {
        let environment = ProcessInfo.processInfo.environment
        if let seed = chosenSeed {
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

    /// A search goes on until several waiters have passed others.
    @Test(.serialized, arguments: [WorkloadCall.Kind.lock, .readWrite, .semaphore, .group, .pool])
    func `Amid random calls, waiters that go next are served first`(_ kind: WorkloadCall.Kind) async throws {
        if let seed = Self.chosenSeed { return try await Schedule(seed: seed, orderOf: kind).run() }
        let wanted = min(5 * Self.chunks.count, 200)
        var seen = 0
        for seed in UInt64(0)..<20_000 where seen < wanted {
            let schedule = try Schedule(seed: seed, orderOf: kind)
            try await schedule.run()
            for case .ended(_, "went next") in schedule.events.all { seen += 1 }
        }
        #expect(seen >= wanted)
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
