import DistributedLocksTesting
import InMemoryLogging
import Logging
import Testing

@testable import DistributedLocks

/// What a ``PeriodicJobService`` reports about its runs, and about periods without one.
@Suite struct MissedPeriodTests {
    private struct Failure: Error {}

    private let scene: JobServerScene
    private let starts = Recorder<Int64>()

    private var clock: ManualClock { scene.clock }

    init() throws {
        scene = try JobServerScene()
    }

    private func start(
        on server: JobServerScene.Server,
        per period: Duration = .seconds(60),
        _ guarantee: OnceGuarantee = .atMostOnce,
        _ work: @escaping @Sendable () async throws -> Void = {}
    ) async throws -> RunningService {
        let job = try PeriodicJobService(server.lock, per: period, guarantee: guarantee) { _ in
            starts.add(scene.elapsed)
            try await work()
        }
        return try await scene.start(job)
    }

    /// The metadata of the warnings about missed periods.
    private func gaps(on server: JobServerScene.Server) -> [Logger.Metadata] {
        server.warnings.filter { $0.message == "A period of a job has ended without a run" }.map(\.metadata)
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `Healthy servers count their runs, and warn of nothing`(_ guarantee: OnceGuarantee) async throws {
        let servers = [scene.server("web-1"), scene.server("web-2", lag: 3)]
        var jobs: [RunningService] = []
        for server in servers {
            jobs.append(try await start(on: server, guarantee) { try await clock.sleep(for: .seconds(10)) })
        }
        await clock.advance(by: .seconds(330))
        let runCounts = try servers.map { try $0.count(of: "lock.job.runs", [("result", "succeeded")]) }
        #expect(runCounts.reduce(0, +) == 6)
        for server in servers {
            #expect(server.warnings.isEmpty)
            #expect(try server.count(of: "lock.job.missed") == 0)
        }
        for job in jobs { #expect(await job.shutDown() == .returned) }
    }

    @Test func `A failed at-most-once run is counted as a failure, and its period is not missed`() async throws {
        let server = scene.server()
        let job = try await start(on: server) { if starts.count == 2 { throw Failure() } }
        await clock.advance(by: .seconds(200))
        #expect(try server.count(of: "lock.job.runs", [("result", "failed")]) == 1)
        #expect(try server.count(of: "lock.job.runs", [("result", "succeeded")]) == 3)
        #expect(gaps(on: server).isEmpty)
        #expect(await job.shutDown() == .returned)
    }

    @Test func `Each period behind a hung body logs one warning with the holder, on each server`() async throws {
        let runner = scene.server("web-1")
        let standby = scene.server("web-2")
        let jobs = [
            try await start(on: runner) { if starts.count == 1 { try await clock.sleep(for: .seconds(200)) } },
            try await start(on: standby),
        ]
        await clock.advance(by: .seconds(310))
        #expect(starts.all == [0, 200, 240, 300])
        let periods: [Logger.Metadata.Value] = [
            "2027-06-01T00:01:00.000Z/2027-06-01T00:02:00.000Z", "2027-06-01T00:02:00.000Z/2027-06-01T00:03:00.000Z",
        ]
        for server in [runner, standby] {
            #expect(gaps(on: server).map { $0["lock.period"] } == periods)
            #expect(gaps(on: server).allSatisfy { $0["lock.holder"]?.description.contains("web-1") == true })
            #expect(try server.count(of: "lock.job.missed") == 2)
        }
        for job in jobs { #expect(await job.shutDown() == .returned) }
    }

    @Test func `An at-least-once job that keeps failing has missed its period`() async throws {
        let server = scene.server()
        let job = try await start(on: server, .atLeastOnce) { if scene.elapsed < 70 { throw Failure() } }
        await clock.advance(by: .seconds(200))
        #expect(gaps(on: server).map { $0["lock.period"] } == ["2027-06-01T00:00:00.000Z/2027-06-01T00:01:00.000Z"])
        #expect(await job.shutDown() == .returned)
    }

    @Test(arguments: [false, true])
    func `The periods of an outage are reported together, unless another server has run them`(_ hasOther: Bool)
        async throws
    {
        let server = scene.server()
        var jobs = [try await start(on: server)]
        if hasOther { jobs.append(try await start(on: scene.server("web-2"))) }
        server.line.cutOff()
        await clock.advance(by: .seconds(250))
        server.line.reconnect()
        await clock.advance(by: .seconds(120))
        #expect(gaps(on: server).map { $0["lock.count"] } == (hasOther ? [] : ["3"]))
        for job in jobs { #expect(await job.shutDown() == .returned) }
    }

    @Test func `Very short periods do not flood the log, and all are counted`() async throws {
        let server = scene.server()
        let job = try await start(on: server, per: .seconds(1)) { try await clock.sleep(for: .seconds(1_000)) }
        await clock.advance(by: .seconds(100))
        #expect(gaps(on: server).count == 21)
        #expect(try server.count(of: "lock.job.missed") == 99)
        #expect(await job.cancel() == .returned)
    }

    @Test func `Periods that pass after the store's clock went back are reported`() async throws {
        let scene = OnceScene()
        let logs = InMemoryLogHandler()
        let locks = LockService(scene.clients(1)[0].line, configuration: .testing(logs))
        let service = try PeriodicJobService(locks.lock("job"), per: .seconds(60)) { _ in
            starts.add(scene.clock.now.offset.components.seconds)
        }
        let job = try await RunningService(service, on: scene.clock)
        scene.setClock(by: -300)
        await scene.clock.advance(by: .seconds(430))
        #expect(starts.all == [0, 360, 420])
        let warnings = logs.entries.filter { $0.level >= .warning }
        #expect(warnings.map { $0.metadata["lock.count"] } == ["1", "1", "1", "1"])
        #expect(await job.shutDown() == .returned)
    }
}
