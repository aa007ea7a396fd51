/// Decides whether this process may start the run of a job that has come due last: a value without I/O.
///
/// A run stays due until the next one is due. Whether it has happened is decided later, by the mark under the lock.
struct JobAdmission: Sendable {
    enum Verdict: Hashable, Sendable {
        case start
        /// The run is done, or is not one for this process.
        case skip
        /// The run is later than the job's limit allows.
        case tooLate
    }

    private let timetable: JobTimetable
    private let guarantee: OnceGuarantee
    /// The earliest time of the store that this process has seen.
    private var firstSeen: UnixTime?
    /// The last run that this process has seen due within the job's limit.
    private var seenInTime: ScheduledRun?
    /// The last run that this process is finished with. The mark cannot tell: the store may have refused or lost it.
    private var closed: ScheduledRun?

    init(_ timetable: JobTimetable, _ guarantee: OnceGuarantee) {
        self.timetable = timetable
        self.guarantee = guarantee
    }

    /// Call it with each time of the store, and before ``verdict(on:)``.
    mutating func observe(_ time: UnixTime) {
        firstSeen = min(firstSeen ?? time, time)
        let run = timetable.run(at: time)
        if !timetable.isTooLate(for: run, at: time) { seenInTime = run }
    }

    /// This process makes no further attempt at the run.
    mutating func close(_ run: ScheduledRun) {
        closed = run
    }

    func verdict(on note: LockNote) -> Verdict {
        let now = note.storeTime
        let run = timetable.run(at: now)
        let last = OnceNote(note.bytes)
        guard run != closed else { return .skip }
        guard now < run.period.end || outlivesPeriod(run, after: last) else { return .skip }
        guard timetable.isTooLate(for: run, at: now) else { return .start }
        return mayBeRetry(run, after: last) ? .start : .tooLate
    }

    private func outlivesPeriod(_ run: ScheduledRun, after last: OnceNote?) -> Bool {
        // Another program has gone on to the next period. A late run would replace its mark.
        if let last, timetable.counts(last, for: timetable.run(after: run)) { return false }
        if let firstSeen, firstSeen < run.period.end { return true }
        // Otherwise this may be the job's first deployment, which must not run yesterday's job.
        guard let last, last.mayHaveLength(of: run.period) else { return false }
        return timetable.counts(last, for: timetable.run(before: run))
    }

    /// Whether the run may have had its first attempt in time. The limit does not apply to later ones.
    private func mayBeRetry(_ run: ScheduledRun, after last: OnceNote?) -> Bool {
        if let last, timetable.counts(last, for: run) { return true }
        // A failed at-least-once run leaves no mark, so any holder of the lock may have made an attempt.
        guard guarantee == .atLeastOnce, run == seenInTime else { return false }
        // But not if an earlier run has held the lock beyond the limit.
        guard let end = last?.run.end else { return true }
        return !timetable.isTooLate(for: run, at: end.time)
    }
}
