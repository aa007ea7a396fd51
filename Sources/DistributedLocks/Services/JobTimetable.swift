/// The periods of a ``PeriodicJobService``, and when the job is due in each: a value without I/O.
struct JobTimetable: Sendable {
    /// A time of day on the first day of each period.
    private struct LocalTime {
        let period: CalendarPeriod
        let zone: ZoneRules
        let secondsSinceMidnight: Int64
    }

    /// A run waits at most this long for the local wall clock.
    private static let longestClockWait = Duration.seconds(30)

    /// Without a lead: an early run would count for the next period, but its body would see the old date.
    let schedule: OnceSchedule
    /// The usual length of a period.
    let length: Duration
    private var localTime: LocalTime?

    /// - Throws: ``LockError/invalid(_:)`` for a period out of range.
    init(per period: Duration, from start: UnixTime) throws(LockError) {
        schedule = try OnceSchedule(every: period, from: start).withoutLead
        length = period
    }

    /// - Throws: ``LockError/invalid(_:)`` for an unknown zone, a bad time, or an hourly job with a time.
    init(each period: CalendarPeriod, at time: TimeOfDay?, zone: String) throws(LockError) {
        schedule = try OnceSchedule(each: period, zone: zone).withoutLead
        length = period.length
        guard let time else { return }
        guard period != .hour else {
            throw .invalid("an hourly job has no time of day; leave out `at:`, or shift its start with `per:from:`")
        }
        localTime = LocalTime(
            period: period,
            zone: try ZoneDatabase.system.rules(of: zone),
            secondsSinceMidnight: try time.secondsSinceMidnight()
        )
    }

    /// The period around a time of the store.
    func period(at time: UnixTime) -> JobPeriod {
        // Only a named slot has no period, and a timetable has none.
        schedule.period(at: time) ?? JobPeriod(start: time, end: time)
    }

    /// From when the job is due in a period.
    func dueTime(in period: JobPeriod) -> UnixTime {
        guard let localTime else { return period.start }
        let start = period.start.microseconds.floored(by: 1_000_000)
        let end = period.end.microseconds.floored(by: 1_000_000)
        let zone = localTime.zone
        let midnight = localTime.period.firstMidnight(atLocal: start + zone.span(at: start).offset)
        // A gap can reach to the end of the day, as in Greenland. The job would then never be due.
        let lastMinute = max(start, end - 60)
        let due = zone.firstTime(reachingLocal: midnight + localTime.secondsSinceMidnight, in: start...lastMinute)
        return UnixTime(microseconds: Int64(clamping: Int128(due ?? lastMinute) * 1_000_000))
    }

    /// How long a run that is due by the store's clock waits for the local wall clock.
    ///
    /// - Returns: `nil` if that clock has reached the due time, or is so far behind that the wait would endanger the run.
    func clockWait(storeTime: UnixTime, localTime: UnixTime) -> Duration? {
        let period = period(at: storeTime)
        guard let lag = dueTime(in: period).age(of: localTime), lag > .zero else { return nil }
        let timeLeft = period.end.age(of: storeTime) ?? .zero
        return lag <= min(Self.longestClockWait, timeLeft / 2) ? lag : nil
    }
}
