/// Finds the runs of a job that can no longer happen, from successive notes: a value without I/O.
///
/// A run can happen until the next one is due. A note shows only the last run. The runs before that one count as done,
/// since another process may have made them.
struct MissedPeriods: Sendable {
    /// Successive periods without a run.
    struct Gap: Hashable, Sendable {
        var span: JobPeriod
        var count: Int
    }

    /// A run that is no longer due, but may still be in progress. At-least-once work is marked only at its end.
    private struct PendingRun {
        let run: ScheduledRun
        let holder: OwnerID
    }

    private let timetable: JobTimetable
    /// The run that had come due last at the previous note.
    private var present: ScheduledRun?
    /// The first run that is neither done, nor reported, nor pending; `nil` before the first note.
    private var firstOpen: ScheduledRun?
    private var pending: PendingRun?
    /// When the last run began, if the previous note had it in the store's future. No job runs until the store's clock
    /// has caught up.
    private var futureRunStart: UnixTime?

    init(_ timetable: JobTimetable) {
        self.timetable = timetable
    }

    /// The first time of the store at which a note can show another gap; `nil` before the first note.
    var nextCheck: UnixTime? { firstOpen.map { timetable.run(after: $0).dueTime } }

    /// Whether the notes so far leave open what becomes of a run.
    func isOpen(_ run: ScheduledRun) -> Bool { run == firstOpen || run == pending?.run }

    /// Records that this process has made a run, even if the store has not taken its mark.
    mutating func settle(_ run: ScheduledRun) {
        if run == pending?.run { pending = nil }
        if run == firstOpen { firstOpen = timetable.run(after: run) }
    }

    /// Returns the runs that have been missed since the previous note, or since the last run that the first note shows.
    ///
    /// `holder` had the lock just before the note was read, and may be doing work that is not marked yet.
    mutating func observe(_ note: LockNote, holder: OwnerID?) -> [Gap] {
        let due = timetable.run(at: note.storeTime)
        let last = pastMark(in: note, before: timetable.run(after: due).dueTime)
        var gaps = resolvePending(last: last, holder: holder)
        var first = firstOpen ?? firstRun(expectedAt: note.storeTime, after: last)
        // The store's clock has been set back.
        if let present, due.dueTime < present.dueTime { first = due }
        if let last {
            let next = timetable.firstRun(after: last)
            // Another program, such as cron, has run a period that is not due yet. No run can follow for this one.
            let isSuperseded = next.dueTime > timetable.run(after: due).dueTime
            if isSuperseded, firstOpen == due { gaps.append(Gap(span: due.period, count: 1)) }
            if next.dueTime > first.dueTime { first = next }
        }
        if first.dueTime < due.dueTime, pending == nil, let holder {
            pending = PendingRun(run: first, holder: holder)
            first = timetable.run(after: first)
        }
        if first.dueTime < due.dueTime {
            gaps.append(gap(from: first, before: due))
            first = due
        }
        present = due
        firstOpen = first
        return gaps
    }

    /// The mark of a period; `nil` if there is none, or if its run has been in the store's future until now.
    private mutating func pastMark(in note: LockNote, before nextDueTime: UnixTime) -> OnceNote? {
        guard let last = OnceNote(note.bytes), case .period = last.run.slot else { return nil }
        let wasInFuture = futureRunStart == last.run.began
        let isInFuture = last.run.began >= nextDueTime
        futureRunStart = isInFuture ? last.run.began : nil
        return wasInFuture || isInFuture ? nil : last
    }

    private mutating func resolvePending(last: OnceNote?, holder: OwnerID?) -> [Gap] {
        guard let pending else { return [] }
        let isDone = last.map { timetable.counts($0, for: pending.run) } ?? false
        guard isDone || holder != pending.holder else { return [] }
        self.pending = nil
        return isDone ? [] : [Gap(span: pending.run.period, count: 1)]
    }

    /// The first run that a service expects when it starts. Without a mark of its own kind, the job is new.
    private func firstRun(expectedAt time: UnixTime, after last: OnceNote?) -> ScheduledRun {
        let run = timetable.run(inPeriodAt: time)
        if let last, last.mayHaveLength(of: run.period) { return timetable.firstRun(after: last) }
        return timetable.isTooLate(for: run, at: time) ? timetable.run(after: run) : run
    }

    private func gap(from first: ScheduledRun, before due: ScheduledRun) -> Gap {
        let span = JobPeriod(start: first.period.start, end: due.period.start)
        let count = (span.length / timetable.length).rounded()
        return Gap(span: span, count: max(1, Int(exactly: count) ?? .max))
    }
}
