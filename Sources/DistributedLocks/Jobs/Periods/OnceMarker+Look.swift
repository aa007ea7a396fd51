// Finds out whether a slot needs a run: from the mark, and from the archive of the slots that it has no room for.

extension OnceMarker {
    /// Whether the slot needs a run.
    enum Finding: Sendable {
        /// The slot needs a run.
        case due(DueRun)
        /// The slot has this run, which may still be under way, or may have failed.
        case done(OnceRun)
    }

    /// Reads the last run, and the time of the store; retries while the lease lasts.
    ///
    /// - Throws: The errors of the store; also if the note does not show whether the slot had its run, and the work
    ///   must not run twice.
    func look(under lease: Lease) async throws -> Finding {
        try await keeper.outages.retrying(lock.name, .until(deadline(under: lease))) { _ in try await look() }
    }

    /// Looks without the lock, since most calls have nothing to do.
    ///
    /// - Returns: `nil` if the store cannot be reached. The look under the lock decides then.
    /// - Throws: Errors that waiting does not solve.
    func lookWithoutLock() async throws -> Finding? {
        do {
            return try await look()
        } catch let error as LockError where keeper.outages.isOutage(error) {
            // The acquire that follows waits for the store, and looks again.
            return nil
        }
    }

    private func look() async throws -> Finding {
        let (note, isUnderWay) = try await store.noteOfRuns(lock.name)
        if let rerun { return .due(try await repetition(rerun, after: note)) }
        let scheduled = scheduledRun?(note.storeTime)
        switch try await decide(note, scheduled: scheduled) {
        case .marked(let run):
            // Only the last run can be under way.
            let run = run.settled(isUnderWay: isUnderWay && run.slot == OnceNote(note.bytes)?.run.slot)
            if guarantee == .atMostOnce || run.hasSucceeded { return .done(run) }
        case .unclear(let doubt) where guarantee == .atMostOnce:
            throw LockError.storeFailed(store: store.label, reason: doubt.reason(lock.name, now: note.storeTime))
        // In doubt, at-least-once work runs, for example despite a mark more than a day in the future.
        case .unclear, .due: break
        }
        return .due(dueRun(in: scheduled?.period ?? schedule.period(at: note.storeTime), after: note))
    }

    private func decide(_ note: LockNote, scheduled: ScheduledRun? = nil) async throws -> OnceSchedule.Decision {
        let decision = schedule.decide(note, guarantee, scheduled: scheduled)
        guard case .due(let slot) = decision, OnceNote(note.bytes)?.isFull == true else { return decision }
        return try await SlotArchive(lock: lock).run(in: slot).map { .marked($0) } ?? decision
    }

    private func repetition(_ rerun: Rerun, after note: LockNote) async throws -> DueRun {
        let due = dueRun(in: schedule.period(at: note.storeTime), after: note)
        guard case .period(let present) = due.run.slot else { return due }
        guard case .period(let period) = rerun else {
            // The user most likely means the last period, and this run would use up the present one.
            guard case .due = try await decide(note) else { return due }
            // A failed attempt of at-least-once work has no mark.
            if guarantee == .atLeastOnce, (try? await lock.lastFailure())?.slot == due.slotText { return due }
            throw LockError.invalid(
                """
                "\(lock.name)" has no run to repeat in the present period, from \(due.slotText); name the period with \
                --period DATE (in a library: period), or start the job as usual
                """
            )
        }
        let isPast = period.start < present
        var past = dueRun(in: period, after: note, isMarked: mayReplace(note, by: period, isPast: isPast))
        past.run.isOfPastPeriod = isPast
        guard period.start <= present else {
            throw LockError.invalid(
                "the period of \"\(lock.name)\" from \(past.slotText) has not begun; the present one is from \(due.slotText)"
            )
        }
        return past
    }

    /// Whether the run of a given period becomes the last one.
    private func mayReplace(_ note: LockNote, by period: JobPeriod, isPast: Bool) -> Bool {
        // A mark that this version cannot read may be that of a later period.
        guard let last = OnceNote(note.bytes) else { return note.bytes.isEmpty }
        guard case .period(let marked) = last.run.slot else { return true }
        // The mark of another zone or length may still count for the present, and the user may have forgotten `--zone`.
        let own = schedule.withoutLead.period(at: marked)
        let isOfThisSchedule = own?.start == marked && own?.end == last.periodEnd ?? own?.end
        return marked <= period.start && (isOfThisSchedule || !isPast)
    }

    private func dueRun(in period: JobPeriod?, after note: LockNote, isMarked: Bool = true) -> DueRun {
        var holder = lock.service.configuration.holder
        holder.label = lock.options.label ?? holder.label
        let slot = period.map { OnceSlot.period($0.start) } ?? schedule.slot(at: note.storeTime)
        var run = OnceRun(slot: slot, began: note.storeTime, holder: holder)
        run.secondsFromUTC = period?.secondsFromUTC ?? 0
        return DueRun(
            run: run,
            period: period.map(schedule.exact),
            periodEnd: period?.end,
            noteBefore: note,
            start: store.clock.now,
            isMarked: isMarked
        )
    }
}

extension OnceSchedule.Doubt {
    /// The reason why work that must not run twice does not begin.
    fileprivate func reason(_ name: LockName, now: UnixTime) -> String {
        switch self {
        case .foreign: "the note beside \"\(name)\" is not one of its last run"
        case .newer:
            "the note beside \"\(name)\" was written by a newer version of this package; upgrade this program"
        case .ahead(let run):
            """
            the last run of \"\(name)\" is marked for \(run.slot), \(run.began.age(of: now)?.ageText ?? "") ahead of the store's clock, \
            which was wrong then or is now; when it is right, have the mark replaced (dlock run --rerun) or removed (forgetRuns())
            """
        }
    }
}
