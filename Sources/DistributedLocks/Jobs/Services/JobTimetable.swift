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

    /// Without a lead, since a service goes by the store's clock and is never early.
    let schedule: OnceSchedule
    /// The usual length of a period.
    let length: Duration
    private var localTime: LocalTime?
    /// How long after its due time a run may have its first attempt; `nil` for as long as it is due.
    var startLimit: Duration?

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

    /// The run that has come due last at a time of the store. It may be that of the previous period.
    func run(at time: UnixTime) -> ScheduledRun {
        let run = run(inPeriodAt: time)
        return run.dueTime <= time ? run : self.run(before: run)
    }

    /// The run of the period around a time of the store, whether or not it is due yet.
    func run(inPeriodAt time: UnixTime) -> ScheduledRun {
        let period = period(at: time)
        return ScheduledRun(period: period, dueTime: dueTime(in: period))
    }

    func run(after run: ScheduledRun) -> ScheduledRun { self.run(inPeriodAt: run.period.end) }

    func run(before run: ScheduledRun) -> ScheduledRun {
        let lastInstant = Int64(clamping: Int128(run.period.start.microseconds) - 1)
        return self.run(inPeriodAt: UnixTime(microseconds: lastInstant))
    }

    /// Whether the last run in a note counts for a run of this timetable.
    func counts(_ last: OnceNote, for run: ScheduledRun) -> Bool { schedule.counts(last, for: run) }

    /// The first run that the last run in a note does not count for.
    func firstRun(after last: OnceNote) -> ScheduledRun {
        var run = run(inPeriodAt: last.beganInPeriod)
        // A run counts at most for the period in which it began and for the next one. A damaged mark may claim more.
        for _ in 0..<2 where counts(last, for: run) { run = self.run(after: run) }
        return run
    }

    /// Whether a first attempt at `time` would be beyond ``startLimit``.
    func isTooLate(for run: ScheduledRun, at time: UnixTime) -> Bool {
        guard let startLimit, let delay = time.age(of: run.dueTime) else { return false }
        return delay > startLimit
    }

    /// How long the run that is due by the store's clock waits for the local wall clock.
    ///
    /// - Returns: `nil` if that clock has reached the due time, or is so far behind that the wait would endanger the run.
    func clockWait(storeTime: UnixTime, localTime: UnixTime) -> Duration? {
        let run = run(at: storeTime)
        guard let lag = run.dueTime.age(of: localTime), lag > .zero else { return nil }
        var timeLeft = self.run(after: run).dueTime.age(of: storeTime) ?? .zero
        if let startLimit, let delay = storeTime.age(of: run.dueTime) { timeLeft = min(timeLeft, startLimit - delay) }
        return lag <= min(Self.longestClockWait, timeLeft / 2) ? lag : nil
    }
}
