import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// A run of a ``PeriodicJobService`` stays due until the next one is due, also beyond the end of its period. The job
/// here is due at 23:00 UTC each day of June 2027.
@Suite struct LateRunTests {
    private struct Failure: Error {}

    /// Each attempt, as `DAY HH:MM for DAY`: when it began, and the period that it was told.
    private let attempts = Recorder<String>()

    private func start(
        on server: JobServerScene.Server,
        in scene: JobServerScene,
        _ guarantee: OnceGuarantee = .atLeastOnce,
        _ work: @escaping @Sendable () async throws -> Void = {}
    ) async throws -> RunningService {
        let job = try PeriodicJobService(server.lock, each: .day, at: TimeOfDay(hour: 23), guarantee: guarantee) {
            _,
            period in
            let time = scene.now.description.dropFirst(8).prefix(8).replacing("T", with: " ")
            attempts.add("\(time) for \(period.day)")
            try await work()
        }
        return try await scene.start(job)
    }

    private func days(_ first: Int, _ last: Int) -> String {
        "2027-06-0\(first)T00:00:00.000Z/2027-06-0\(last + 1)T00:00:00.000Z"
    }

    /// Marks today, as cron does.
    @discardableResult
    private func runByCron(in scene: JobServerScene) async throws -> OnceResult<Int> {
        try await scene.server("cron").lock.once(each: .day) { _, period in period.day }
    }

    @Test func `A run that fails after midnight is retried for its own day, and the next day has its run`() async throws
    {
        let scene = try JobServerScene(at: "2027-06-01T22:00:00Z")
        let servers = [scene.server("web-1"), scene.server("web-2")]
        var jobs: [RunningService] = []
        for server in servers {
            let job = try await start(on: server, in: scene) {
                try await scene.clock.sleep(for: .seconds(5_400))
                if attempts.count == 1 { throw Failure() }
            }
            jobs.append(job)
        }
        try await scene.advance(to: "2027-06-04T12:00:00Z")
        #expect(attempts.all == ["01 23:00 for 1", "02 00:30 for 1", "02 23:00 for 2", "03 23:00 for 3"])
        for server in servers { #expect(server.missedPeriods == []) }
        for job in jobs { #expect(await job.shutDown() == .returned) }
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A run outlasts an outage until after midnight, and leaves that day to cron`(_ guarantee: OnceGuarantee)
        async throws
    {
        let scene = try JobServerScene(at: "2027-06-01T22:00:00Z")
        let server = scene.server()
        let job = try await start(on: server, in: scene, guarantee)
        server.line.cutOff()
        try await scene.advance(to: "2027-06-02T00:10:00Z")
        server.line.reconnect()
        try await scene.advance(to: "2027-06-02T00:12:00Z")
        #expect(attempts.all == ["02 00:10 for 1"])
        #expect(try await runByCron(in: scene) == .ran(2))
        #expect(server.missedPeriods == [])
        #expect(await job.shutDown() == .returned)
    }

    /// The last run was on `lastDay`, if there was one. A new server starts on 5 June, shortly after midnight.
    @Test(
        arguments: [(nil, [], []), (4, [], []), (3, ["05 00:10 for 4"], []), (1, [], [2, 3])]
            as [(Int?, [String], [Int])]
    )
    func `A new server makes yesterday's run only if the mark shows the one before it`(
        _ lastDay: Int?,
        _ lateRuns: [String],
        _ missedDays: [Int]
    ) async throws {
        let scene = try JobServerScene(at: "2027-06-0\(lastDay ?? 1)T23:00:00Z")
        if lastDay != nil { try await runByCron(in: scene) }
        try await scene.advance(to: "2027-06-05T00:10:00Z")
        let server = scene.server()
        let job = try await start(on: server, in: scene)
        #expect(attempts.all == lateRuns)
        #expect(server.missedPeriods == (missedDays.isEmpty ? [] : [days(2, 3)]))
        #expect(try server.count(of: "lock.job.missed") == missedDays.count)
        try await scene.advance(to: "2027-06-05T23:30:00Z")
        #expect(attempts.all == lateRuns + ["05 23:00 for 5"])
        // Until now, a server that had seen it come due could have made the run of 4 June.
        #expect(server.missedPeriods == (missedDays.isEmpty ? [] : [days(2, 3), days(4, 4)]))
        #expect(await job.shutDown() == .returned)
    }

    @Test(arguments: ["2027-06-09T10:00:00Z", "2027-06-11T10:00:00Z"])
    func `A weekly job that becomes a daily one has neither a late run nor missed ones`(_ now: String) async throws {
        let scene = try JobServerScene(at: "2027-06-07T23:00:00Z")
        let server = scene.server()
        try await server.lock.once(each: .week) { _ in }
        try await scene.advance(to: now)
        let job = try await start(on: server, in: scene)
        #expect(attempts.all == [])
        #expect(server.warnings.isEmpty)
        #expect(await job.shutDown() == .returned)
    }

    @Test func `A failing run is missed when the next one is due, and not before`() async throws {
        let scene = try JobServerScene(at: "2027-06-01T23:00:00Z")
        let server = scene.server()
        let job = try await start(on: server, in: scene) {
            try await scene.clock.sleep(for: .seconds(7_000))
            if attempts.all.last?.hasSuffix("for 1") == true { throw Failure() }
        }
        try await scene.advance(to: "2027-06-02T22:59:00Z")
        #expect(server.missedPeriods == [])
        try await scene.advance(to: "2027-06-03T06:00:00Z")
        #expect(server.missedPeriods == [days(1, 1)])
        #expect(attempts.all.count { $0.hasSuffix("for 2") } == 1)
        #expect(await job.shutDown() == .returned)
    }

    /// That mark is a success, or a failure that an at-least-once job would otherwise retry.
    @Test(arguments: [false, true])
    func `A mark of the next day by cron ends the retries, and the run is missed`(_ cronFails: Bool) async throws {
        let scene = try JobServerScene(at: "2027-06-01T23:59:00Z")
        let server = scene.server()
        let job = try await start(on: server, in: scene) { throw Failure() }
        try await scene.advance(to: "2027-06-02T00:05:00Z")
        let count = attempts.count
        _ = try? await scene.server("cron").lock.once(each: .day) { _ in if cronFails { throw Failure() } }
        try await scene.advance(to: "2027-06-02T12:00:00Z")
        #expect(attempts.count == count)
        #expect(server.missedPeriods == [days(1, 1)])
        #expect(await job.shutDown() == .returned)
    }

    @Test(arguments: [false, true])
    func `A run that is still in progress when the next one is due is missed only if it fails`(_ fails: Bool)
        async throws
    {
        let scene = try JobServerScene(at: "2027-06-01T23:00:00Z")
        let servers = [scene.server("web-1"), scene.server("web-2")]
        var jobs: [RunningService] = []
        for server in servers {
            let job = try await start(on: server, in: scene) {
                guard attempts.count == 1 else { return }
                try await scene.clock.sleep(for: .seconds(25 * 3_600))
                if fails { throw Failure() }
            }
            jobs.append(job)
        }
        try await scene.advance(to: "2027-06-02T23:59:00Z")
        for server in servers { #expect(server.missedPeriods == []) }
        try await scene.advance(to: "2027-06-03T12:00:00Z")
        #expect(attempts.all == ["01 23:00 for 1", "03 00:00 for 2"])
        #expect(servers[1].missedPeriods == (fails ? [days(1, 1)] : []))
        #expect(servers[0].missedPeriods == [])
        for job in jobs { #expect(await job.shutDown() == .returned) }
    }

    /// The alarm is early, since the store's clock has fallen behind. Yesterday's run is then still the one that is due.
    @Test func `A finished run is not repeated because the store has lost its mark`() async throws {
        let scene = OnceScene()
        let lock = try scene.clients(1)[0].lock
        let days = Recorder<Int>()
        let service = try PeriodicJobService(lock, each: .day, at: TimeOfDay(hour: 23)) { _, period in
            days.add(period.day)
        }
        let job = try await RunningService(service, on: scene.clock)
        scene.clock.jump(by: .seconds(23 * 3_600))
        await scene.clock.advance(by: .seconds(60))
        try await lock.forgetRuns()
        scene.setClock(by: -2)
        scene.clock.jump(by: .seconds(24 * 3_600 - 120))
        await scene.clock.advance(by: .seconds(120))
        #expect(days.all == [27, 28])
        #expect(await job.shutDown() == .returned)
    }
}
