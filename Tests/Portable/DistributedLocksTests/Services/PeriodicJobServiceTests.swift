import DistributedLocksTesting
import Testing

@testable import DistributedLocks

@Suite struct PeriodicJobServiceTests {
    private let scene = OnceScene()
    private let clients: [OnceScene.Client]
    /// When the bodies began, in seconds of the manual clock.
    private let starts = Recorder<Int64>()
    private let denial = LockError.denied(store: "s", reason: "no")

    private var clock: ManualClock { scene.clock }
    private var line: FaultyStore { clients[0].line }

    /// The wall clock of each client is wrong.
    init() {
        clients = scene.clients(2, apart: 1_000)
    }

    /// Starts a job with a period of five minutes.
    private func start(
        on client: Int = 0,
        _ guarantee: OnceGuarantee = .atMostOnce,
        _ work: @escaping @Sendable () async throws -> Void = {}
    ) async throws -> RunningService {
        let job = try PeriodicJobService(clients[client].lock, per: .seconds(300), guarantee: guarantee) { _ in
            starts.add(clock.now.offset.components.seconds)
            try await work()
        }
        return try await RunningService(job, on: clock)
    }

    private var requestCounts: [Int] {
        clients.flatMap { client in FaultyStore.Operation.allCases.map(client.line.callCount) }
    }

    // MARK: When it runs

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `Two servers run a job once in each period, and send nothing in between`(_ guarantee: OnceGuarantee)
        async throws
    {
        await clock.advance(by: .seconds(100))
        let jobs = [try await start(guarantee), try await start(on: 1, guarantee)]
        let counts = requestCounts
        await clock.advance(by: .seconds(199))
        #expect(requestCounts == counts)
        await clock.advance(by: .seconds(302))
        #expect(starts.all == [100, 300, 600])
        for job in jobs { #expect(await job.shutDown() == .returned) }
    }

    @Test(arguments: [2, 100] as [Int64])
    func `A job waits for a store whose clock has fallen behind`(_ lag: Int64) async throws {
        let job = try await start()
        scene.setClock(by: -lag)
        await clock.advance(by: .seconds(450))
        #expect(starts.all == [0, 300 + lag])
        #expect(await job.cancel() == .returned)
    }

    @Test func `A step of the wall clock is noticed within a minute, and missed periods are left out`() async throws {
        let job = try await start()
        scene.setClock(by: 3_000)
        await clock.advance(by: .seconds(301))
        #expect(starts.all == [0, 60, 300])
        #expect(await job.shutDown() == .returned)
    }

    /// The start of a period in 2027, as month, day and hour in UTC, and its length in hours.
    @Test(
        arguments: [
            (CalendarPeriod.day, [3, 27, 23], 23), (.day, [10, 30, 22], 25), (.hour, [10, 31, 0], 1),
            (.week, [3, 21, 23], 167), (.month, [1, 31, 23], 672), (.month, [9, 30, 22], 745),
        ] as [(CalendarPeriod, [Int64], Int64)]
    )
    func `A job follows the calendar of its zone`(_ period: CalendarPeriod, _ date: [Int64], _ hours: Int64)
        async throws
    {
        let clock = ManualClock(startingAt: try #require(UnixTime(civil: [2_027] + date + [0, 0])))
        let store = FaultyStore(MemoryStore(clock: clock.leaseClock))
        let service = try PeriodicJobService(LockService(store).lock("job"), each: period, zone: "Europe/Berlin") { _ in
            starts.add(clock.now.offset.components.seconds)
        }
        let job = try await RunningService(service, on: clock)
        let reads = store.callCount(of: .note)
        clock.jump(by: .seconds(hours * 3_600 - 2))
        await clock.advance(by: .seconds(1))
        #expect(store.callCount(of: .note) == reads)
        await clock.advance(by: .seconds(1))
        #expect(starts.all == [0, hours * 3_600])
        #expect(await job.shutDown() == .returned)
    }

    @Test func `A run that outlasts its period delays the next one`() async throws {
        let job = try await start { if starts.count == 1 { try await clock.sleep(for: .seconds(320)) } }
        await clock.advance(by: .seconds(601))
        #expect(starts.all == [0, 320, 600])
        #expect(await job.shutDown() == .returned)
    }

    @Test func `A standby that gets the lock just before a period does not run it early`() async throws {
        let runner = try await start(.atLeastOnce) {
            if starts.count == 1 { try await clock.sleep(for: .seconds(298)) }
        }
        let standby = try await start(on: 1, .atLeastOnce)
        await clock.advance(by: .seconds(301))
        #expect(starts.all == [0, 300])
        for job in [runner, standby] { #expect(await job.shutDown() == .returned) }
    }

    @Test func `A job that starts just before the end of a period still runs it`() async throws {
        await clock.advance(by: .seconds(298))
        let job = try await start()
        await clock.advance(by: .seconds(3))
        #expect(starts.all == [298, 300])
        #expect(await job.shutDown() == .returned)
    }

    /// `once` of 0.6.0 and earlier does not wait for the period that it counts for.
    @Test func `A job does not repeat a period that an older program has run early`() async throws {
        let job = try await start()
        await clock.advance(by: .seconds(298))
        let period = try #require(try OnceSchedule(every: .seconds(300)).period(at: scene.now))
        try await clients[1].lock.withLock { lease in
            var mark = OnceNote(OnceRun(slot: .period(period.start), began: scene.now, holder: Holder()), after: nil)
            mark.periodEnd = period.end
            let claim = lease.record.claim
            let isWritten = try await clients[1].line.writeNote(mark.bytes, under: claim, keptFor: .seconds(600))
            #expect(isWritten)
        }
        await clock.advance(by: .seconds(303))
        #expect(starts.all == [0, 600])
        #expect(await job.shutDown() == .returned)
    }

    // MARK: Failures

    @Test func `A failed run uses up its period, whatever its error`() async throws {
        let job = try await start { throw starts.count == 1 ? denial : CancellationError() }
        await clock.advance(by: .seconds(601))
        #expect(starts.all == [0, 300, 600])
        #expect(await job.shutDown() == .returned)
    }

    @Test func `An at-least-once job is retried with growing pauses`() async throws {
        let job = try await start(.atLeastOnce) { if starts.count < 8 { throw denial } }
        await clock.advance(by: .seconds(301))
        #expect(starts.all == [0, 1, 3, 7, 15, 31, 61, 91, 300])
        #expect(await job.shutDown() == .returned)
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `Only an at-least-once job is taken over after a crash`(_ guarantee: OnceGuarantee) async throws {
        let runner = try await start(guarantee) { try await clock.sleep(for: .seconds(1_000)) }
        let standby = try await start(on: 1, guarantee)
        line.cutOff()
        await clock.advance(by: .seconds(40))
        #expect(starts.count == (guarantee == .atLeastOnce ? 2 : 1))
        #expect(await standby.shutDown() == .returned)
        line.reconnect()
        await clock.advance(by: .seconds(40))
        #expect(await runner.shutDown() == .returned)
    }

    @Test func `A job outlasts an outage, with few requests`() async throws {
        line.cutOff()
        let job = try await start()
        await clock.advance(by: .seconds(100))
        #expect(line.callCount(of: .note) <= 8)
        line.reconnect()
        await clock.advance(by: .seconds(201))
        #expect(starts.all == [121, 300])
        #expect(await job.shutDown() == .returned)
    }

    @Test(arguments: [LockError.storeFailed(store: "s", reason: "full"), .denied(store: "s", reason: "no")])
    func `Finished work is not repeated because the store refuses its mark`(_ refusal: LockError) async throws {
        try line.keepInjecting(.refusal(refusal), into: [.writeNote])
        let job = try await start(.atLeastOnce)
        await clock.advance(by: .seconds(301))
        #expect(starts.all == [0, 300])
        #expect(await job.shutDown() == .returned)
    }

    @Test(arguments: [FaultyStore.Operation.note, .acquire, .writeNote])
    func `A denial at the first start ends the service`(_ operation: FaultyStore.Operation) async throws {
        try line.keepInjecting(.refusal(denial), into: [operation])
        #expect(try await start().end == .threw(denial))
        #expect(starts.all.isEmpty)
    }

    @Test func `Wrong settings fail at the start, even if the job is not due`() async throws {
        let locks = clients[0].service
        #expect(throws: LockError.self) { try PeriodicJobService(locks.lock("job"), per: .zero) { _ in } }
        #expect(throws: LockError.self) {
            try PeriodicJobService(locks.lock("job"), each: .day, zone: "Nowhere") { _ in }
        }
        #expect(throws: LockError.self) { try PeriodicJobService(locks.readWriteLock("job").read, each: .day) { _ in } }

        try await locks.lock("job").once(each: .day) { _ in }
        let job = try PeriodicJobService(locks.lock("job", options: LockOptions(holdAtMost: .zero)), each: .day) { _ in
        }
        let end = try await RunningService(job, on: clock).end
        #expect(end == .threw(.invalid("holdAtMost must be longer than zero")))
    }

    // MARK: Shutdown

    @Test func `A shutdown ends a wait, and lets a body finish`() async throws {
        let runner = try await start(.atLeastOnce) { try await clock.sleep(for: .seconds(5)) }
        let standby = try await start(on: 1, .atLeastOnce)
        #expect(try await clients[0].service.status(of: "nightly").waiters.count == 1)
        #expect(await standby.shutDown() == .returned)
        #expect(await runner.shutDown() == nil)
        await clock.advance(by: .seconds(5))
        #expect(await runner.end == .returned)
        #expect(try await clients[0].lock.lastRun()?.end?.code == 0)
        #expect(try await clients[0].service.status(of: "nightly").isIdle)
    }

    @Test func `A shutdown does not wait for a silent store`() async throws {
        try line.keepInjecting(.stalledRequest, into: [.note])
        #expect(try await start().shutDown() == .returned)
    }

    @Test(arguments: [0, 1_000])
    func `A job whose locks close first stays idle until its own shutdown`(_ workTime: Int) async throws {
        let job = try await start { try await clock.sleep(for: .seconds(workTime)) }
        await clients[0].service.close()
        await clock.advance(by: .seconds(301))
        #expect(starts.all == [0])
        #expect(await job.end == nil)
        #expect(await job.shutDown() == .returned)
    }
}
