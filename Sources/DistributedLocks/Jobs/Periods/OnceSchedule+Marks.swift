// Decides from the mark, the stored record of a job's last run, whether a slot still needs a run.
//
// The mark may come from another schedule, since a deployment can change a job's zone, start or length. The present
// period needs no run if the last run's period began no earlier than it. Otherwise, if the two periods are about
// equally long (within an eighth, as months are), the rule depends on who asks. The last run counts:
//
// - For a `PeriodicJobService`, if it began less than half a period before the due time. It must also have begun in the
//   present period, or the two periods must overlap by more than half.
// - For an at-least-once `once` or `dlock run`, if it began in the present period.
// - For an at-most-once one, also if it began less than half a period ago, or if the periods overlap by more than half.
//
// docs/guides/jobs.md states which changes can skip or add a run.

extension OnceSchedule {
    /// The state of a slot, as a note shows it.
    enum Decision: Hashable, Sendable {
        /// The slot needs a run.
        case due(OnceSlot)
        /// The slot has this run, in whatever state.
        case marked(OnceRun)
        /// The slot may have had its run.
        case unclear(Doubt)
    }

    /// Why a note does not show whether a slot had its run.
    enum Doubt: Hashable, Sendable {
        /// The note is not that of a run.
        case foreign
        /// A newer version has written the note.
        case newer
        /// The clock of the store was far ahead during this run, or has been set back since.
        case ahead(OnceRun)
    }

    /// How the period of a mark compares with those of this schedule.
    private enum Origin {
        case thisSchedule
        /// The period is about as long, but has another zone or start.
        case shifted(JobPeriod)
        /// The period has another length, or the mark does not say when it ends.
        case otherLength
        /// A named slot, or the rerun of a past period.
        case onlyItsOwn
    }

    /// Whether a slot needs a run: that of `scheduled`, or else the one at the time of the store.
    func decide(_ note: LockNote, _ guarantee: OnceGuarantee, scheduled: ScheduledRun? = nil) -> Decision {
        let present = scheduled.map { OnceSlot.period($0.period.start) } ?? slot(at: note.storeTime)
        guard !note.bytes.isEmpty else { return .due(present) }
        guard let last = OnceNote(note.bytes) else {
            return .unclear(OnceNote.isNewer(note.bytes) ? .newer : .foreign)
        }
        if last.run.slot.covers(present) {
            return last.run.isFarAhead(of: note.storeTime) ? .unclear(.ahead(last.run)) : .marked(last.run)
        }
        if let scheduled {
            if counts(last, for: scheduled) { return .marked(last.run) }
        } else if let run = countedRun(of: last, forStartAt: note.storeTime, guarantee) {
            return .marked(run)
        }
        return last.earlierRun(in: present).map { .marked($0) } ?? .due(present)
    }

    /// Whether the last run, in whatever state, counts for a run of a timer.
    func counts(_ last: OnceNote, for scheduled: ScheduledRun) -> Bool {
        let period = scheduled.period
        if last.run.slot.covers(.period(period.start)) { return true }
        switch origin(of: last, beside: period) {
        case .thisSchedule, .onlyItsOwn:
            return false
        case .otherLength:
            return hasBegun(last, in: period)
        case .shifted(let marked):
            // Periods alone cannot decide: a job that keeps its instant can lie early in one, and late in the other.
            guard hasBegun(last, withinHalfOf: period, before: scheduled.dueTime) else { return false }
            return hasBegun(last, in: period) || marked.overlapsMost(of: period)
        }
    }

    /// The run of an earlier period, if it counts for a start that has no due time, such as one by cron or by a poll.
    private func countedRun(of last: OnceNote, forStartAt time: UnixTime, _ guarantee: OnceGuarantee) -> OnceRun? {
        guard let period = period(at: time) else { return nil }
        switch origin(of: last, beside: period) {
        case .thisSchedule, .onlyItsOwn:
            return nil
        case .otherLength:
            return hasBegun(last, in: period) ? last.run : nil
        case .shifted(let marked):
            if hasBegun(last, in: period) { return last.run }
            // For a poll this would be a second run, and for cron the next night's. The mark cannot tell which of them
            // asks, so the guarantee decides.
            guard guarantee == .atMostOnce else { return nil }
            guard marked.overlapsMost(of: period) || hasBegun(last, withinHalfOf: period, before: time) else {
                return nil
            }
            var run = last.run
            run.isOfFormerSchedule = true
            return run
        }
    }

    private func origin(of last: OnceNote, beside period: JobPeriod) -> Origin {
        guard case .period = last.run.slot, !last.run.isOfPastPeriod else { return .onlyItsOwn }
        guard let marked = last.period else { return .otherLength }
        if withoutLead.period(at: marked.start) == marked { return .thisSchedule }
        return marked.isAboutAsLong(as: period) ? .shifted(marked) : .otherLength
    }

    private func hasBegun(_ last: OnceNote, in period: JobPeriod) -> Bool {
        // The lead would move a late run into the next period again.
        let schedule = last.isLate ? withoutLead : self
        return schedule.slot(at: last.beganInPeriod) == .period(period.start)
    }

    private func hasBegun(_ last: OnceNote, withinHalfOf period: JobPeriod, before time: UnixTime) -> Bool {
        let age = time.age(of: last.beganInPeriod) ?? .zero
        return age * 2 < period.length
    }
}
