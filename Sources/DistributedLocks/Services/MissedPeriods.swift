/// Finds the periods of a job that have ended without a run, from successive notes: a value without I/O.
///
/// A note shows only the last run. The periods before that run count as done, since another process may have run them.
struct MissedPeriods: Sendable {
    /// Successive periods without a run.
    struct Gap: Hashable, Sendable {
        var span: JobPeriod
        var count: Int
    }

    private enum State {
        case open
        /// The period needs no further run.
        case settled
        /// The last run lies in the store's future, so no job runs until the store's clock has caught up.
        case clockWentBack
    }

    private let timetable: JobTimetable
    /// The period of the last note.
    private var present: JobPeriod?
    private var state = State.open

    init(_ timetable: JobTimetable) {
        self.timetable = timetable
    }

    /// The first time of the store at which a note can show another gap; `nil` before the first note.
    var nextCheck: UnixTime? {
        guard let present else { return nil }
        return state == .settled ? timetable.period(at: present.end).end : present.end
    }

    /// Records that a period needs no further run.
    mutating func settle(_ period: JobPeriod) {
        if period == present, state == .open { state = .settled }
    }

    /// Returns the periods that have ended without a run since the previous note.
    mutating func observe(_ note: LockNote) -> Gap? {
        let period = timetable.period(at: note.storeTime)
        let lastRun = OnceNote(note.bytes)?.run
        let gap = gap(before: period, lastRun: lastRun)
        if let lastRun, lastRun.began >= period.end {
            state = .clockWentBack
        } else if period != present {
            state = .open
        }
        present = period
        return gap
    }

    private func gap(before period: JobPeriod, lastRun: OnceRun?) -> Gap? {
        guard let present else { return nil }
        var start = state == .settled ? present.end : present.start
        if let lastRun, case .period(let slotStart) = lastRun.slot {
            // Another program may have begun its run shortly before the period, or with periods of another length.
            let runTime = max(slotStart, lastRun.began)
            let isFromBeforeTheStep = state == .clockWentBack && runTime >= present.end
            if !isFromBeforeTheStep { start = max(start, timetable.period(at: min(runTime, period.start)).end) }
        }
        guard start < period.start else { return nil }
        let span = JobPeriod(start: start, end: period.start)
        let count = (span.length / timetable.length).rounded()
        return Gap(span: span, count: max(1, Int(exactly: count) ?? .max))
    }
}
