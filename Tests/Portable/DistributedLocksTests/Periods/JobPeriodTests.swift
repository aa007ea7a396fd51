import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// A job that runs once in each period leaves a mark: a stored record of its run. After a deployment with another time
/// zone or period start, the job must neither repeat that run nor skip the next one. So a mark counts for a new period
/// if the two periods overlap by more than half, and their lengths differ by at most an eighth.
@Suite struct JobPeriodTests {
    private static func hours(_ hours: Int64) -> UnixTime { UnixTime(microseconds: hours * 3_600_000_000) }

    /// The mark of a run at the start of the period around `time`.
    private static func mark(of schedule: OnceSchedule, around time: UnixTime) throws -> OnceNote {
        let period = try #require(schedule.period(at: time))
        var note = OnceNote(OnceRun(slot: .period(period.start), began: period.start, holder: Holder()), after: nil)
        note.periodEnd = period.end
        return note
    }

    private static func isDue(_ schedule: OnceSchedule, after mark: OnceNote, at time: UnixTime) -> Bool {
        schedule.decide(LockNote(bytes: mark.bytes, storeTime: time)) == .due(schedule.slot(at: time))
    }

    @Test(arguments: [
        (
            CalendarPeriod.month, "Europe/Berlin", "2027-03-31T12:00:00Z", "2027-03-01T00:00:00.000+01:00",
            "2027-04-01T00:00:00.000+02:00"
        ),
        // An early start is told the period that it counts for.
        (.day, "UTC", "2027-03-31T23:59:45Z", "2027-04-01T00:00:00.000+00:00", "2027-04-02T00:00:00.000+00:00"),
        (
            .day, "America/St_Johns", "2027-01-01T01:00:00Z", "2026-12-31T00:00:00.000-03:30",
            "2027-01-01T00:00:00.000-03:30"
        ),
    ])
    func `The texts of a period show its local dates`(
        _ each: CalendarPeriod,
        _ zone: String,
        _ now: String,
        _ start: String,
        _ end: String
    ) throws {
        let schedule = try OnceSchedule(each: each, zone: zone)
        let period = try #require(schedule.period(at: UnixTime(iso8601: now)))
        #expect(schedule.localText(of: period.start) == start)
        #expect(schedule.localText(of: period.end) == end)
    }

    @Test func `A period of five years ends exactly, and a named slot has no period`() throws {
        let days = Int64(5 * 365)
        let schedule = try OnceSchedule(every: .seconds(days * 86_400))
        let period = schedule.period(at: UnixTime(microseconds: 1))
        #expect(period == JobPeriod(start: Self.hours(0), end: Self.hours(days * 24)))
        #expect(try OnceSchedule(named: "v1").period(at: Self.hours(1)) == nil)
    }

    @Test(
        arguments: [CalendarPeriod.day, .week, .month],
        [("UTC", "America/New_York"), ("Europe/Berlin", "UTC"), ("UTC", "Europe/Berlin"), ("Asia/Tokyo", "UTC")]
    )
    func `Another zone neither repeats a run nor skips the next one`(
        _ each: CalendarPeriod,
        _ zones: (old: String, new: String)
    ) throws {
        let old = try OnceSchedule(each: each, zone: zones.old)
        let new = try OnceSchedule(each: each, zone: zones.new)
        // These days include both changes of daylight saving time.
        for text in ["2027-02-10T12:00:00Z", "2027-03-14T12:00:00Z", "2027-03-28T12:00:00Z", "2027-10-31T12:00:00Z"] {
            let now = try UnixTime(iso8601: text)
            let mark = try Self.mark(of: old, around: now)
            #expect(!Self.isDue(new, after: mark, at: now))
            #expect(Self.isDue(new, after: mark, at: try #require(new.period(at: now)).end))
        }
    }

    @Test(arguments: [(1, false), (11, false), (12, true), (13, true)] as [(Int64, Bool)])
    func `A daily job that moves by less than half a day keeps its run`(_ shift: Int64, _ isDue: Bool) throws {
        let mark = try Self.mark(of: OnceSchedule(every: .seconds(86_400)), around: Self.hours(1))
        let moved = try OnceSchedule(every: .seconds(86_400), from: Self.hours(shift))
        #expect(Self.isDue(moved, after: mark, at: Self.hours(15)) == isDue)
    }

    @Test(arguments: [(21, false), (20, true), (27, false), (28, true)] as [(Int64, Bool)])
    func `An overlapping run counts only if its period is about equally long`(_ hours: Int64, _ isDue: Bool) throws {
        let mark = try Self.mark(of: OnceSchedule(every: .seconds(86_400)), around: Self.hours(1))
        let changed = try OnceSchedule(every: .seconds(hours * 3_600), from: Self.hours(1))
        #expect(Self.isDue(changed, after: mark, at: Self.hours(15)) == isDue)
    }

    @Test func `A run late in its day does not use up the next day of another zone`() throws {
        var mark = try Self.mark(of: OnceSchedule(each: .day, zone: "UTC"), around: Self.hours(1))
        mark.run.began = Self.hours(23)
        #expect(Self.isDue(try OnceSchedule(each: .day, zone: "Asia/Tokyo"), after: mark, at: Self.hours(30)))
    }

    /// `once` counts a start just before a period for that period. A `PeriodicJobService` is never early, and has no
    /// such lead (`withoutLead`), so its late run must not be taken for an early one.
    @Test func `A service's run at the very end of a period leaves the next period due for once`() throws {
        let schedule = try OnceSchedule(each: .day, zone: "UTC")
        var mark = try Self.mark(of: schedule.withoutLead, around: Self.hours(1))
        mark.run.began = UnixTime(microseconds: Self.hours(24).microseconds - 1)
        #expect(Self.isDue(schedule, after: mark, at: Self.hours(24)))
    }

    /// Earlier versions stored no end of the period. Such a mark gets no allowance for a shifted period.
    @Test(arguments: [nil, Int64.min, Int64.max, 0] as [Int64?])
    func `A mark without a usable end keeps the rule of earlier versions`(_ end: Int64?) throws {
        var mark = try Self.mark(of: OnceSchedule(every: .seconds(86_400)), around: Self.hours(1))
        mark.periodEnd = end.map { UnixTime(microseconds: $0) }
        #expect(
            Self.isDue(try OnceSchedule(every: .seconds(86_400), from: Self.hours(1)), after: mark, at: Self.hours(15))
        )
        #expect(!Self.isDue(try OnceSchedule(every: .seconds(86_400)), after: mark, at: Self.hours(15)))
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A run writes the end of its period, which a job in another zone reads`(_ guarantee: OnceGuarantee)
        async throws
    {
        let clock = ManualClock(startingAt: try UnixTime(iso8601: "2027-06-01T00:00:00Z"))
        let store = MemoryStore(clock: clock.leaseClock)
        let lock = try LockService(store).lock("invoices")
        let runs = Recorder<String>()
        try await lock.once(each: .month, guarantee: guarantee) { _ in runs.add("June") }
        let text = String(decoding: try await store.note(of: lock.name).bytes, as: UTF8.self)
        #expect(text.hasPrefix("dlock-once 1\nperiod 1811808000000000\n"))
        #expect(text.contains("\nperiod-end 1814400000000000"))
        clock.jump(by: .seconds(14 * 86_400))
        try await lock.once(each: .month, zone: "America/New_York", guarantee: guarantee) { _ in runs.add("again") }
        clock.jump(by: .seconds(17 * 86_400))
        try await lock.once(each: .month, zone: "America/New_York", guarantee: guarantee) { _ in runs.add("July") }
        #expect(runs.all == ["June", "July"])
    }
}
