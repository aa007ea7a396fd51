import DistributedLocksTesting
import InMemoryLogging
import Logging
import Testing

@testable import DistributedLocks

/// Operating a job: its history, its last failure, and a run for a given period.
@Suite struct RerunTests {
    struct BodyError: Error {}

    private static let zone = "Europe/Berlin"
    private let scene: JobServerScene
    private let server: JobServerScene.Server

    init() throws {
        scene = try JobServerScene(at: "2027-01-07T23:00:00+01:00")
        server = scene.server()
    }

    private func bill(_ guarantee: OnceGuarantee = .atMostOnce, fails: Bool = false) async throws -> OnceResult<Int> {
        try await server.lock.once(each: .day, zone: Self.zone, guarantee: guarantee) { _, period in
            if fails { throw BodyError() }
            return period.day
        }
    }

    private func rerun(_ period: String?, _ guarantee: OnceGuarantee = .atMostOnce) async throws -> Int {
        try await server.lock.rerun(each: .day, zone: Self.zone, period: period, guarantee: guarantee) { $1.day }
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A night's failure is found and repeated in the morning, and the next night has its run`(
        _ guarantee: OnceGuarantee
    ) async throws {
        await #expect(throws: BodyError.self) { try await bill(guarantee, fails: true) }
        try await scene.advance(to: "2027-01-08T09:00:00+01:00")
        let failure = try #require(try await server.lock.lastFailure())
        #expect(failure.slot == "2027-01-07T00:00+01:00" && failure.holder.host == "web-1")
        let gauge = #"dlock_last_failure_timestamp_seconds{name="job"} \#(failure.began.wholeSeconds)"#
        #expect(try await server.locks.prometheusText(of: ["job"]).contains(gauge))

        let error = await #expect(throws: LockError.self) { try await rerun(nil, guarantee) }
        #expect(error?.description.contains("--period") == true)
        #expect(try await rerun(failure.slot, guarantee) == 7)
        #expect(try await server.lock.lastRun()?.hasFailed == false)
        try await scene.advance(to: "2027-01-08T23:00:00+01:00")
        #expect(try await bill(guarantee) == .ran(8))
        #expect(try await rerun(nil, guarantee) == 8)
        let history = try await server.locks.history(of: "job")
        #expect(history.map { $0.slot?.prefix(10) } == ["2027-01-07", "2027-01-07", "2027-01-08", "2027-01-08"])
        #expect(history.map(\.outcome) == [1, 0, 0, 0].map { .ended(code: $0) })
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A repeat without the job's zone does not use up tonight's run`(_ guarantee: OnceGuarantee) async throws {
        await #expect(throws: BodyError.self) { try await bill(guarantee, fails: true) }
        try await scene.advance(to: "2027-01-08T09:00:00+01:00")
        try await server.lock.rerun(each: .day, period: "2027-01-07", guarantee: guarantee) { _, _ in }
        #expect(try await bill(guarantee) == .ran(8))
    }

    @Test func `A failed at-least-once attempt is a run to repeat`() async throws {
        await #expect(throws: BodyError.self) { try await bill(.atLeastOnce, fails: true) }
        #expect(try await rerun(nil, .atLeastOnce) == 7)
    }

    @Test func `A past period leaves the mark of a later one alone, and a future one is refused`() async throws {
        #expect(try await bill() == .ran(7))
        let mark = try await server.lock.lastRun()
        #expect(try await rerun("2027-01-02") == 2)
        #expect(try await server.lock.lastRun() == mark)
        let error = await #expect(throws: LockError.self) { try await rerun("2027-01-08") }
        #expect(error?.description.contains("has not begun") == true)
    }

    @Test(arguments: [
        ("2027-01-05", 5), ("2027-01-05T23:59", 5), ("2027-01-05 00:00:00", 5), ("2027-01-05T23:00Z", 6),
        ("2027-01-05T20:00:00.123456-05:00", 6), ("2027-01-05\r\n", 5),
    ])
    func `A period is written in the job's zone, or with an offset`(_ text: String, _ day: Int) async throws {
        #expect(try await rerun(text) == day)
    }

    @Test(arguments: ["", "yesterday", "07.01.2027", "2027-1-7", "2026-02-30", "2027-01-05T24:00", "2027-01-05T03"])
    func `Any other text is refused, with an example`(_ text: String) async throws {
        let error = await #expect(throws: LockError.self) { try await rerun(text) }
        #expect(error?.description.contains("such as 2027-01-07") == true)
    }

    @Test func `A date means the period that begins on it, or the one around it, and never one of several`() throws {
        let fromThree = try OnceSchedule(every: .seconds(86_400), from: UnixTime(iso8601: "2027-01-01T03:00:00Z"))
        #expect(try fromThree.period(written: "2027-01-05").start == UnixTime(iso8601: "2027-01-05T03:00:00Z"))
        let monthly = try OnceSchedule(each: .month, zone: Self.zone)
        #expect(try monthly.period(written: "2026-12-31").month == 12)
        #expect(throws: LockError.self) { try OnceSchedule(each: .hour, zone: "UTC").period(written: "2027-01-05") }
    }

    @Test func `A failed named slot throws until it is repeated`() async throws {
        let lock = try server.lock
        await #expect(throws: BodyError.self) { try await lock.once(in: "v2") { _ in throw BodyError() } }
        let error = await #expect(throws: JobFailedError.self) { try await lock.once(in: "v2") { _ in } }
        #expect(error?.run.end?.code == 1)
        #expect(try await lock.rerun(in: "v2") { _ in 2 } == 2)
        #expect(try await lock.once(in: "v2") { _ in }.earlierRun?.end?.code == 0)
    }

    @Test func `A history that cannot be written delays only the return, by a second, and warns once`() async throws {
        let blocker = try await scene.server().locks.lock("job:dlock-history").acquire()
        for slot in ["a", "b"] {
            let (lock, start) = (try server.lock, scene.elapsed)
            let job = Task { (try await lock.once(in: slot) { _ in scene.elapsed }, scene.elapsed) }
            await scene.clock.advance(by: .seconds(1))
            let (result, end) = try await job.value
            #expect(result == .ran(start) && end == start + 1)
        }
        #expect(server.warnings.map { "\($0.message)".contains("could not be written") } == [true])
        await blocker.release()
        await server.locks.close()
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A success whose end is not in the history is no failure, but a death is`(_ guarantee: OnceGuarantee)
        async throws
    {
        let reader = try scene.server().lock
        // Leaves a record without an end, as a client does that exits before the write.
        func begin(_ slot: String) async throws -> (OnceMarker, OnceMarker.DueRun, Lease) {
            await scene.clock.advance(by: .seconds(10))
            let marker = try OnceMarker(server.lock, OnceSchedule(named: slot), guarantee)
            guard case .due(let due, let lease) = try await marker.lock.awaitTurn(marker, timeout: nil) else {
                throw BodyError()
            }
            try await marker.begin(due, lease)
            let recorder = HoldRecorder(LeaseGroup(leases: [lease]), of: server.locks, slot: slot)
            #expect(await recorder.begin() == nil)
            return (marker, due, lease)
        }
        let (marker, due, first) = try await begin("a")
        try await marker.end(due, code: 0, first)
        await first.release()
        #expect(try await reader.lastFailure() == nil)
        let (_, _, second) = try await begin("b")
        #expect(try await reader.lastFailure() == nil)
        await second.release()
        #expect(try await reader.lastFailure()?.slot == "b")
    }

    @Test func `An attempt that ends while its service closes is recorded as a success`() async throws {
        let (lock, locks, reader) = (try server.lock, server.locks, scene.server())
        let (began, end) = (Gate(), Gate())
        // The store closes with the last body, so another one keeps it open for the reader.
        let other = Task {
            try await locks.withLock("other") { _ in
                began.open()
                await end.pass()
            }
        }
        await began.pass()
        await #expect(throws: LockError.lost(lock.name, .closed)) {
            try await lock.once(in: "a") { _ in await locks.close() }
        }
        #expect(try await reader.locks.history(of: "job").map(\.outcome) == [.ended(code: 0)])
        end.open()
        _ = await other.result
    }

    /// The stored periods of this length are a microsecond too short.
    @Test func `A body is told the exact period, and begins no earlier`() async throws {
        let length = 13 * 3_600_000_000 as Int64
        let start = UnixTime(microseconds: (scene.now.microseconds / length + 1) * length)
        try await scene.advance(to: UnixTime(microseconds: start.microseconds - 10_000))
        let lock = try server.lock
        let job = Task { try await lock.once(per: .microseconds(length)) { [scene] in [$1.start, $1.end, scene.now] } }
        await scene.clock.advance(by: .milliseconds(10))
        #expect(try await job.value == .ran([start, UnixTime(microseconds: start.microseconds + length), start]))
        guard case .period(let stored) = try await lock.lastRun()?.slot else { throw BodyError() }
        #expect(stored < start)
    }
}
