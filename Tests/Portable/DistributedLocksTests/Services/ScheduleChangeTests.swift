import DistributedLocksTesting
import TestSupport
import Testing

@testable import DistributedLocks

/// Real services and calls of `once` go through seeded deployments that change a job's zone or spelling, without
/// outages. Each test takes every hour of the day.
@Suite struct ScheduleChangeTests {
    private typealias Spelling = ScheduleChange.Spelling

    /// The first changes that fit, for each hour.
    private func changes(perHour count: Int, where fits: (ScheduleChange) -> Bool) throws -> [ScheduleChange] {
        var changes: [ScheduleChange] = []
        for hour in 0..<24 {
            var random = SeededGenerator(seed: UInt64(hour))
            var found: [ScheduleChange] = []
            for _ in 0..<count * 100 where found.count < count {
                let change = ScheduleChange(hour: hour, using: &random)
                if fits(change) { found.append(change) }
            }
            try #require(found.count == count)
            changes += found
        }
        #expect(Set(changes.map(\.period)) == [.day, .week, .month])
        #expect(changes.contains { $0.crossesDaylightSaving })
        return changes
    }

    /// Removes the end of the period from the mark, if the change calls for that.
    private func ageMark(for change: ScheduleChange, _ server: JobServerScene.Server) async throws {
        guard change.hasOlderMark else { return }
        try await server.lock.withLock { lease in
            var note = try #require(OnceNote(try await server.line.note(of: lease.name).bytes))
            note.periodEnd = nil
            let lifetime = change.period.length * 2
            #expect(try await server.line.writeNote(note.bytes, under: lease.record.claim, keptFor: lifetime))
        }
    }

    // MARK: Services

    @Test func `A service whose instants stay neither loses nor adds a run`() async throws {
        let changes = try changes(perHour: sized(8, soak: 200)) { $0.keepsInstants($0.old) && $0.keepsInstants($0.new) }
        for change in changes {
            let scene = JobServerScene(at: change.instants[0].adding(.zero - change.period.length / 3))
            let firstStart = scene.now
            let servers = [scene.server("old"), scene.server("new")]
            let runs = Recorder<UnixTime>()
            let old = try await scene.start(service(change.old, of: change, on: servers[0]) { runs.add(scene.now) })
            try await scene.advance(to: change.deployment)
            try await ageMark(for: change, servers[0])
            let new = try await scene.start(service(change.new, of: change, on: servers[1]) { runs.add(scene.now) })
            try await scene.advance(to: change.endOfOld)
            #expect(await old.shutDown() == .returned)
            try await scene.advance(to: try #require(change.instants.last).adding(.seconds(3_600)))
            #expect(await new.shutDown() == .returned)

            // The very first start runs the present period if its time has passed, but never an earlier one.
            let firstPeriodStart = change.periodStart(around: change.instants[0], change.old)
            let earlyRuns = firstStart < firstPeriodStart ? [firstStart] : []
            #expect(runs.all == earlyRuns + change.instants, "\(change)")
            #expect(servers.allSatisfy { $0.warnings.isEmpty }, "\(change)")
        }
    }

    private func service(
        _ spelling: Spelling,
        of change: ScheduleChange,
        on server: JobServerScene.Server,
        _ body: @escaping @Sendable () -> Void
    ) throws -> PeriodicJobService {
        let lock = try server.lock
        let guarantee = change.guarantee
        guard case .calendar(let zone) = spelling else {
            let start = change.instants[0]
            return try PeriodicJobService(lock, per: change.period.length, from: start, guarantee: guarantee) { _ in
                body()
            }
        }
        let time = change.timeOfDay(in: zone)
        return try PeriodicJobService(lock, each: change.period, at: time, zone: zone, guarantee: guarantee) { _ in
            body()
        }
    }

    // MARK: Calls of once

    /// Calls the job at a time, in each spelling that is in use then. Which of them comes first alternates.
    private func call(_ change: ScheduleChange, at time: UnixTime, in scene: JobServerScene, _ lock: DistributedLock)
        async throws -> [OnceResult<Void>]
    {
        scene.clock.jump(by: try #require(time.age(of: scene.now)))
        var spellings = (time < change.endOfOld ? [change.old] : []) + (time >= change.deployment ? [change.new] : [])
        if (time.microseconds / 86_400_000_000).isMultiple(of: 2) { spellings.reverse() }
        var results: [OnceResult<Void>] = []
        for spelling in spellings { results.append(try await call(spelling, of: change, lock)) }
        return results
    }

    private func call(_ spelling: Spelling, of change: ScheduleChange, _ lock: DistributedLock) async throws
        -> OnceResult<Void>
    {
        let guarantee = change.guarantee
        guard case .calendar(let zone) = spelling else {
            return try await lock.once(per: change.period.length, from: change.instants[0], guarantee: guarantee) { _ in
            }
        }
        return try await lock.once(each: change.period, zone: zone, guarantee: guarantee) { _ in }
    }

    @Test func `A start whose instant stays never runs twice, and with at-least-once is never lost`() async throws {
        let changes = try changes(perHour: sized(8, soak: 200)) {
            $0.separatesInstants($0.old) && $0.separatesInstants($0.new)
        }
        var skipCount = 0
        for change in changes {
            let scene = JobServerScene(at: change.instants[0])
            let server = scene.server()
            for instant in change.instants {
                if instant > change.instants[0] { try await ageMark(for: change, server) }
                let results = try await call(change, at: instant, in: scene, server.lock)
                let runCount = results.count { $0.earlierRun == nil }
                #expect(runCount <= 1, "\(change), at \(instant)")
                guard runCount == 0 else { continue }
                skipCount += 1
                #expect(change.guarantee == .atMostOnce, "\(change), at \(instant)")
                #expect(results.allSatisfy { $0.earlierRun?.isOfFormerSchedule == true }, "\(change), at \(instant)")
            }
        }
        #expect(skipCount > 0)
    }

    @Test func `An at-most-once poll never runs twice within half a period, and no poll stops running`() async throws {
        for change in try changes(perHour: sized(3, soak: 100), where: { !$0.hasOlderMark }) {
            // The first poll is at the start of a period. A later one would be a late run.
            let start = change.periodStart(around: change.instants[0], change.old)
            let scene = JobServerScene(at: start)
            let lock = try scene.server().lock
            let step = change.period == .day ? Duration.seconds(3_600) : change.period.length / 24
            var runs: [UnixTime] = []
            for number in 0..<6 * 24 {
                let results = try await call(change, at: start.adding(step * number), in: scene, lock)
                runs += results.filter { $0.earlierRun == nil }.map { _ in scene.now }
            }
            let gaps = zip(runs, runs.dropFirst()).compactMap { $1.age(of: $0) }
            let shortest = try #require(gaps.min(), "\(change)")
            // The shortest periods are February, and those in which daylight saving time begins.
            let half = (change.period == .month ? .seconds(28 * 86_400) : change.period.length - .seconds(3_600)) / 2
            if change.guarantee == .atMostOnce { #expect(shortest >= half, "\(change): \(runs)") }
            #expect(gaps.allSatisfy { $0 < change.period.length * 2 }, "\(change): \(runs)")
            #expect(runs.count >= 4, "\(change): \(runs)")
        }
    }
}
