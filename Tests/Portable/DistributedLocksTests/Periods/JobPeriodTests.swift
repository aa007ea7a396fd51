import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// A job that runs once in each period leaves a mark: a stored record of its run. After a deployment with another time
/// zone or period start, that run can count for a period of the new schedule. These are the limits of that rule for
/// `once`. `ScheduleChangeTests` checks what it achieves.
@Suite struct JobPeriodTests {
    private static func hours(_ hours: Int64) -> UnixTime { UnixTime(microseconds: hours * 3_600_000_000) }

    /// The mark of a run at the start of the period around `time`.
    private static func mark(of schedule: OnceSchedule, around time: UnixTime) throws -> OnceNote {
        let period = try #require(schedule.period(at: time))
        var note = OnceNote(OnceRun(slot: .period(period.start), began: period.start, holder: Holder()), after: nil)
        note.periodEnd = period.end
        return note
    }

    private static func isDue(
        _ schedule: OnceSchedule,
        after mark: OnceNote,
        at time: UnixTime,
        _ guarantee: OnceGuarantee = .atMostOnce
    ) -> Bool {
        schedule.decide(LockNote(bytes: mark.bytes, storeTime: time), guarantee) == .due(schedule.slot(at: time))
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

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A run that began in the present day of another zone counts for it`(_ guarantee: OnceGuarantee) throws {
        var mark = try Self.mark(of: OnceSchedule(each: .day, zone: "UTC"), around: Self.hours(1))
        mark.run.began = Self.hours(23)
        let tokyo = try OnceSchedule(each: .day, zone: "Asia/Tokyo")
        #expect(!Self.isDue(tokyo, after: mark, at: Self.hours(38), guarantee))
        #expect(Self.isDue(tokyo, after: mark, at: Self.hours(39), guarantee))
    }

    @Test func `An at-most-once job waits half a period after a run that its new period hardly overlaps`() throws {
        var mark = try Self.mark(of: OnceSchedule(each: .day, zone: "UTC"), around: Self.hours(1))
        mark.run.began = Self.hours(14)
        let tokyo = try OnceSchedule(each: .day, zone: "Asia/Tokyo")
        #expect(!Self.isDue(tokyo, after: mark, at: Self.hours(25)))
        #expect(Self.isDue(tokyo, after: mark, at: Self.hours(26)))
        #expect(Self.isDue(tokyo, after: mark, at: Self.hours(15), .atLeastOnce))
    }

    @Test(arguments: [CalendarPeriod.day, .week])
    func `A run after the end of its day uses up no period in which it began`(_ each: CalendarPeriod) throws {
        // 4 January 1970 was a Sunday.
        var mark = try Self.mark(of: OnceSchedule(each: .day, zone: "UTC"), around: Self.hours(3 * 24))
        mark.run.began = Self.hours(4 * 24 + 1)
        #expect(Self.isDue(try OnceSchedule(each: each, zone: "UTC"), after: mark, at: Self.hours(4 * 24 + 2)))
    }

    @Test(
        arguments: [
            (CalendarPeriod.month, "Europe/Berlin", "2027-06-15T12:00:00Z", [2_027, 6, 1]),
            (.week, "Pacific/Auckland", "2027-01-01T00:00:00Z", [2_026, 12, 28]),
            (.day, "America/Los_Angeles", "2028-03-01T03:00:00Z", [2_028, 2, 29]),
            (.hour, "Asia/Tokyo", "2026-12-31T15:30:00Z", [2_027, 1, 1]),
            // Daylight saving time skips this midnight.
            (.day, "America/Havana", "2024-03-10T18:00:00Z", [2_024, 3, 10]),
        ] as [(CalendarPeriod, String, String, [Int])]
    )
    func `A body is told the local date of its period`(
        _ each: CalendarPeriod,
        _ zone: String,
        _ now: String,
        _ date: [Int]
    ) async throws {
        let lock = try JobServerScene(at: now).server().lock
        let periods = Recorder<JobPeriod>()
        try await lock.once(each: each, zone: zone) { _, period in periods.add(period) }
        let told = try #require(periods.all.first)
        #expect([told.year, told.month, told.day] == date)
        let described = try JobPeriod(start: told.start, end: told.end, zone: zone)
        #expect([described.year, described.month, described.day] == date)
        #expect(Set([told, JobPeriod(start: told.start, end: told.end)]).count == 1)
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
        // The second start could also be that of a monthly cron job, whose at-least-once run must not be lost.
        #expect(runs.all == (guarantee == .atMostOnce ? ["June", "July"] : ["June", "again", "July"]))
    }
}
