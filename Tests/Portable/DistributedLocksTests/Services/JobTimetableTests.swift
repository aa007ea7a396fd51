import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// When a periodic job with a local time of day is due. Each period must have one due time inside it, also when
/// daylight saving time skips or repeats that time of day.
@Suite struct JobTimetableTests {
    struct Case: CustomTestStringConvertible {
        var testDescription: String
        var period = CalendarPeriod.day
        var zone = "Europe/Berlin"
        var time: TimeOfDay
        /// Any time in the period.
        var now: String
        var due: String
    }

    @Test(arguments: [
        Case(
            testDescription: "an ordinary day",
            time: TimeOfDay(hour: 3),
            now: "2027-06-15T12:00:00Z",
            due: "2027-06-15T03:00:00+02:00"
        ),
        Case(
            testDescription: "a skipped time",
            time: TimeOfDay(hour: 2, minute: 30),
            now: "2027-03-28T12:00:00Z",
            due: "2027-03-28T03:00:00+02:00"
        ),
        Case(
            testDescription: "a time after the gap",
            time: TimeOfDay(hour: 9),
            now: "2027-03-28T00:00:00Z",
            due: "2027-03-28T09:00:00+02:00"
        ),
        Case(
            testDescription: "a repeated time",
            time: TimeOfDay(hour: 2, minute: 30),
            now: "2027-10-31T12:00:00Z",
            due: "2027-10-31T02:30:00+02:00"
        ),
        Case(
            testDescription: "the time after the repeated hour",
            time: TimeOfDay(hour: 3),
            now: "2027-10-31T00:00:00Z",
            due: "2027-10-31T03:00:00+01:00"
        ),
        Case(
            testDescription: "a skipped midnight",
            zone: "America/Havana",
            time: TimeOfDay(hour: 0, minute: 30),
            now: "2024-03-10T18:00:00Z",
            due: "2024-03-10T01:00:00-04:00"
        ),
        Case(
            testDescription: "a gap that reaches to the end of the day",
            zone: "America/Nuuk",
            time: TimeOfDay(hour: 23, minute: 30),
            now: "2024-03-30T12:00:00Z",
            due: "2024-03-30T22:59:00-02:00"
        ),
        Case(
            testDescription: "the Monday of a week",
            period: .week,
            time: TimeOfDay(hour: 23, minute: 59),
            now: "2027-03-28T12:00:00Z",
            due: "2027-03-22T23:59:00+01:00"
        ),
        Case(
            testDescription: "the first day of a month in which the clocks change",
            period: .month,
            time: TimeOfDay(hour: 3),
            now: "2027-10-31T12:00:00Z",
            due: "2027-10-01T03:00:00+02:00"
        ),
    ])
    func `A job is due at its local time on the first day of the period`(_ example: Case) throws {
        let timetable = try JobTimetable(each: example.period, at: example.time, zone: example.zone)
        let period = timetable.period(at: try UnixTime(iso8601: example.now))
        #expect(timetable.dueTime(in: period) == (try UnixTime(iso8601: example.due)))
    }

    @Test(arguments: ["Europe/Berlin", "America/Nuuk", "America/Santiago", "Australia/Lord_Howe"])
    func `Each day of a year has its due time within it`(_ zone: String) throws {
        for time in [TimeOfDay(hour: 0), TimeOfDay(hour: 2, minute: 15), TimeOfDay(hour: 23, minute: 59)] {
            let timetable = try JobTimetable(each: .day, at: time, zone: zone)
            var period = timetable.period(at: try UnixTime(iso8601: "2027-01-01T12:00:00Z"))
            for _ in 0..<365 {
                #expect((period.start..<period.end).contains(timetable.dueTime(in: period)), "\(period)")
                period = timetable.period(at: period.end)
            }
        }
    }

    @Test(
        arguments: [
            (CalendarPeriod.day, 24, 0), (.day, -1, 0), (.day, 3, 60), (.week, 3, -1), (.month, .max, .min),
            (.hour, 0, 30),
        ] as [(CalendarPeriod, Int, Int)]
    )
    func `A bad time of day is refused before the store is asked`(_ period: CalendarPeriod, _ hour: Int, _ minute: Int)
        throws
    {
        let server = try JobServerScene().server()
        let error = #expect(throws: LockError.self) {
            try PeriodicJobService(server.lock, each: period, at: TimeOfDay(hour: hour, minute: minute)) { _ in }
        }
        #expect(error?.description.contains("time of day") == true)
        #expect(FaultyStore.Operation.allCases.allSatisfy { server.line.callCount(of: $0) == 0 })
    }
}
