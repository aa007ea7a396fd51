import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// The period that a ``PeriodicJobService`` tells its body, its time of day, and its wait for the local clock.
@Suite struct JobTimeTests {
    /// When the bodies began, by the store's clock.
    private let starts = Recorder<UnixTime>()
    private let periods = Recorder<JobPeriod>()

    private func times(_ texts: String...) throws -> [UnixTime] { try texts.map(UnixTime.init(iso8601:)) }

    private func startInBerlin(
        at time: TimeOfDay,
        in scene: JobServerScene
    ) async throws -> RunningService {
        let lock = try scene.server().lock
        let job = try PeriodicJobService(lock, each: .day, at: time, zone: "Europe/Berlin") { _, period in
            starts.add(scene.now)
            periods.add(period)
        }
        return try await scene.start(job)
    }

    // MARK: A time of day

    @Test func `A job waits for its time of day, and counts for the calendar day`() async throws {
        let scene = try JobServerScene(at: "2027-06-01T01:00:00+02:00")
        let jobs = [
            try await startInBerlin(at: TimeOfDay(hour: 3), in: scene),
            try await startInBerlin(at: TimeOfDay(hour: 3), in: scene),
        ]
        try await scene.advance(to: "2027-06-02T12:00:00+02:00")
        #expect(starts.all == (try times("2027-06-01T03:00:00+02:00", "2027-06-02T03:00:00+02:00")))
        #expect(periods.all.map(\.start) == (try times("2027-06-01T00:00:00+02:00", "2027-06-02T00:00:00+02:00")))
        #expect(periods.all.map(\.end) == (try times("2027-06-02T00:00:00+02:00", "2027-06-03T00:00:00+02:00")))
        for job in jobs { #expect(await job.shutDown() == .returned) }
    }

    @Test func `A job that starts after its time runs at once`() async throws {
        let scene = try JobServerScene(at: "2027-06-01T23:59:50+02:00")
        let job = try await startInBerlin(at: TimeOfDay(hour: 3), in: scene)
        try await scene.advance(to: "2027-06-02T12:00:00+02:00")
        #expect(starts.all == (try times("2027-06-01T23:59:50+02:00", "2027-06-02T03:00:00+02:00")))
        #expect(await job.shutDown() == .returned)
    }

    @Test func `A time that daylight saving repeats runs once`() async throws {
        let scene = try JobServerScene(at: "2027-10-31T00:00:00+02:00")
        let first = try await startInBerlin(at: TimeOfDay(hour: 2, minute: 30), in: scene)
        try await scene.advance(to: "2027-10-31T02:10:00+01:00")
        let second = try await startInBerlin(at: TimeOfDay(hour: 2, minute: 30), in: scene)
        try await scene.advance(to: "2027-11-01T12:00:00+01:00")
        #expect(starts.all == (try times("2027-10-31T02:30:00+02:00", "2027-11-01T02:30:00+01:00")))
        for job in [first, second] { #expect(await job.shutDown() == .returned) }
    }

    @Test func `A job skips a day that cron has run before its time`() async throws {
        let scene = try JobServerScene(at: "2027-06-01T00:00:00+02:00")
        let job = try await startInBerlin(at: TimeOfDay(hour: 3), in: scene)
        let cron = try await scene.server().lock.once(each: .day, zone: "Europe/Berlin") { _, period in period.start }
        #expect(cron == .ran(scene.now))
        try await scene.advance(to: "2027-06-02T12:00:00+02:00")
        #expect(starts.all == (try times("2027-06-02T03:00:00+02:00")))
        #expect(await job.shutDown() == .returned)
    }

    // MARK: The local clock

    private func startHourly(on server: JobServerScene.Server, in scene: JobServerScene) async throws -> RunningService
    {
        let job = try PeriodicJobService(server.lock, each: .hour) { _, period in
            starts.add(scene.now)
            periods.add(period)
        }
        return try await scene.start(job)
    }

    @Test(arguments: [(2, "02"), (30, "30"), (31, "00"), (-5, "00")] as [(Int64, String)])
    func `A job waits for a local clock that is up to 30 seconds late`(_ lag: Int64, _ second: String) async throws {
        let scene = try JobServerScene(at: "2027-06-01T00:59:00Z")
        let job = try await startHourly(on: scene.server(lag: lag), in: scene)
        try await scene.advance(to: "2027-06-01T01:01:00Z")
        #expect(starts.all == (try times("2027-06-01T00:59:00Z", "2027-06-01T01:00:\(second)Z")))
        #expect(periods.all.map(\.start) == (try times("2027-06-01T00:00:00Z", "2027-06-01T01:00:00Z")))
        #expect(await job.shutDown() == .returned)
    }

    @Test func `A shutdown during the wait for the clock leaves the period to another server`() async throws {
        let scene = try JobServerScene(at: "2027-06-01T01:00:00Z")
        let server = scene.server(lag: 20)
        let late = try await startHourly(on: server, in: scene)
        #expect(try await server.locks.status(of: "job").isIdle)
        #expect(await late.shutDown() == .returned)
        #expect(try await server.lock.lastRun() == nil)
        let other = try await startHourly(on: scene.server(), in: scene)
        #expect(starts.all == [scene.now])
        #expect(await other.shutDown() == .returned)
    }

    @Test func `The wait for a late clock skips no short period`() async throws {
        let scene = try JobServerScene()
        let job = try PeriodicJobService(scene.server(lag: 15).lock, per: .seconds(10)) { _ in starts.add(scene.now) }
        let running = try await scene.start(job)
        await scene.clock.advance(by: .seconds(35))
        #expect(starts.count == 4)
        #expect(await running.shutDown() == .returned)
    }

    // MARK: Deployments and tests

    @Test func `A deployment with another zone does not repeat the month's run`() async throws {
        let scene = try JobServerScene()
        func deploy(zone: String) async throws -> RunningService {
            let job = try PeriodicJobService(scene.server().lock, each: .month, zone: zone) { _ in starts.add(scene.now)
            }
            return try await scene.start(job)
        }
        let old = try await deploy(zone: "UTC")
        try await scene.advance(to: "2027-06-15T12:00:00Z")
        let new = try await deploy(zone: "America/New_York")
        #expect(await old.shutDown() == .returned)
        try await scene.advance(to: "2027-07-15T12:00:00Z")
        #expect(starts.all == (try times("2027-06-01T00:00:00Z", "2027-07-01T00:00:00-04:00")))
        #expect(await new.shutDown() == .returned)
    }

    @Test func `On a manual clock a job sleeps until its next period in one step`() async throws {
        let clock = ManualClock(startingAt: try UnixTime(iso8601: "2027-06-01T00:00:00Z"))
        let lock = try LockService(MemoryStore(clock: clock.leaseClock)).lock("job")
        let job = try await RunningService(PeriodicJobService(lock, each: .month) { _ in }, on: clock)
        await clock.advance(by: .seconds(3_600))
        #expect(clock.nextDeadline?.offset == .seconds(30 * 86_400))
        #expect(clock.sleeperCount == 1)
        #expect(await job.shutDown() == .returned)
        #expect(await clock.settle { clock.sleeperCount == 0 })
    }
}
