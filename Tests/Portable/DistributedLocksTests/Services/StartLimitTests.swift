import DistributedLocksTesting
import InMemoryLogging
import Logging
import Testing

@testable import DistributedLocks

/// ``PeriodicJobService/starting(within:)``. The job is due at 03:00 UTC on the first of each month, and has to start
/// within an hour.
@Suite struct StartLimitTests {
    private struct Failure: Error {}

    /// Each attempt, as `MM-DDTHH:MM`.
    private let attempts = Recorder<Substring>()

    private func start(
        on server: JobServerScene.Server,
        in scene: JobServerScene,
        _ guarantee: OnceGuarantee = .atMostOnce,
        _ work: @escaping @Sendable () async throws -> Void = {}
    ) async throws -> RunningService {
        let job = try PeriodicJobService(server.lock, each: .month, at: TimeOfDay(hour: 3), guarantee: guarantee) { _ in
            attempts.add(scene.now.description.dropFirst(5).prefix(11))
            try await work()
        }
        return try await scene.start(job.starting(within: .seconds(3_600)))
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce], ["06-01T04:00", "06-01T04:01", "06-15T14:00"])
    func `A first deployment runs the job only within the limit, and warns of nothing`(
        _ guarantee: OnceGuarantee,
        _ time: Substring
    ) async throws {
        let scene = try JobServerScene(at: "2027-\(time):00Z")
        let server = scene.server()
        let job = try await start(on: server, in: scene, guarantee)
        try await scene.advance(to: "2027-07-02T00:00:00Z")
        #expect(attempts.all == (time == "06-01T04:00" ? [time] : []) + ["07-01T03:00"])
        #expect(server.warnings.isEmpty)
        #expect(await job.shutDown() == .returned)
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `An outage beyond the limit skips the run, with a warning at once`(_ guarantee: OnceGuarantee) async throws {
        let scene = try JobServerScene(at: "2027-05-01T03:00:00Z")
        let server = scene.server()
        let job = try await start(on: server, in: scene, guarantee)
        server.line.cutOff()
        try await scene.advance(to: "2027-06-01T04:30:00Z")
        server.line.reconnect()
        try await scene.advance(to: "2027-06-01T05:00:00Z")
        #expect(server.warnings.count { $0.message == "A run of a job is too late to start" } == 1)
        // Cron could still run the month.
        #expect(server.missedPeriods == [])
        try await scene.advance(to: "2027-07-02T00:00:00Z")
        #expect(attempts.all == ["05-01T03:00", "07-01T03:00"])
        #expect(server.missedPeriods == ["2027-06-01T00:00:00.000Z/2027-07-01T00:00:00.000Z"])
        #expect(await job.shutDown() == .returned)
    }

    @Test func `A restart after the month's run warns of nothing`() async throws {
        let scene = try JobServerScene(at: "2027-06-01T03:00:00Z")
        #expect(try await start(on: scene.server(), in: scene).shutDown() == .returned)
        try await scene.advance(to: "2027-06-15T00:00:00Z")
        let server = scene.server()
        #expect(try await start(on: server, in: scene).shutDown() == .returned)
        #expect(attempts.all == ["06-01T03:00"])
        #expect(server.warnings.isEmpty)
    }

    @Test func `A standby retries an at-least-once run beyond the limit`() async throws {
        let scene = try JobServerScene(at: "2027-06-01T03:00:00Z")
        let runner = try await start(on: scene.server("web-1"), in: scene, .atLeastOnce) {
            try await scene.clock.sleep(for: .seconds(7_200))
            throw Failure()
        }
        let standby = try await start(on: scene.server("web-2"), in: scene, .atLeastOnce)
        try await scene.advance(to: "2027-06-02T00:00:00Z")
        #expect(attempts.all == ["06-01T03:00", "06-01T05:00"])
        for job in [runner, standby] { #expect(await job.shutDown() == .returned) }
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A run does not start behind an earlier one that has outlasted the limit`(_ guarantee: OnceGuarantee)
        async throws
    {
        let scene = try JobServerScene(at: "2027-05-31T23:00:00Z")
        let lock = try scene.server("cron").lock
        let may = Task { try await lock.once(each: .month) { _ in try await scene.clock.sleep(for: .seconds(21_600)) } }
        try await scene.advance(to: "2027-06-01T02:00:00Z")
        let job = try await start(on: scene.server(), in: scene, guarantee)
        try await scene.advance(to: "2027-06-02T00:00:00Z")
        _ = try await may.value
        #expect(attempts.all == [])
        #expect(try await lock.service.status(of: lock.name).isIdle)
        #expect(await job.shutDown() == .returned)
    }

    @Test func `The wait for a late local clock does not use up the limit`() async throws {
        let scene = try JobServerScene(at: "2027-06-01T00:00:00Z")
        let job = try PeriodicJobService(scene.server(lag: 20).lock, each: .day) { _ in attempts.add("ran") }
        let running = try await scene.start(job.starting(within: .seconds(10)))
        #expect(attempts.count == 1)
        #expect(await running.shutDown() == .returned)
    }

    @Test(arguments: [Duration.seconds(-1), .zero, .milliseconds(999)])
    func `A limit that no run is sure to meet is refused`(_ limit: Duration) throws {
        let job = try PeriodicJobService(JobServerScene().server().lock, each: .day) { _ in }
        #expect(throws: LockError.self) { try job.starting(within: limit) }
    }
}
