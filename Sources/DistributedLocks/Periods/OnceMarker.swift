import Logging

/// Reads and writes the note with the runs of a lock; ``OnceNote`` describes its meaning.
package struct OnceMarker: Sendable {
    /// Whether the present slot needs a run.
    enum Finding: Sendable {
        /// The slot needs a run.
        case due(DueRun)
        /// The slot has this run, which may still be under way, or may have failed.
        case done(OnceRun)
    }

    /// The run that the present slot needs.
    package struct DueRun: Sendable {
        fileprivate let run: OnceRun
        /// `nil` for a named slot.
        package let period: JobPeriod?
        /// The note that has shown the run to be due, and that its mark replaces.
        let noteBefore: LockNote
        fileprivate let start: LeaseClock.Instant

        /// How long it is until the period begins; zero if it has.
        package var lead: Duration { period?.start.age(of: noteBefore.storeTime) ?? .zero }

        /// Later work relies on how a named slot has ended. A period is followed by the next one.
        fileprivate var hasDurableOutcome: Bool { period == nil }

        /// The note of the run.
        fileprivate var note: OnceNote {
            var note = OnceNote(run, after: OnceNote(noteBefore.bytes))
            note.periodEnd = period?.end
            return note
        }
    }

    /// A slot that is displaced sooner than this after its run was most likely meant to be remembered.
    private static let shortestSlotMemory = Duration.seconds(3_600)

    let lock: DistributedLock
    package let schedule: OnceSchedule
    let guarantee: OnceGuarantee
    let repeats: Bool
    /// For a caller with a timer: the run that it asks for at a time of the store.
    var scheduledRun: (@Sendable (UnixTime) -> ScheduledRun)?

    private var store: any LockStore { lock.service.store }
    private var keeper: LeaseKeeper { lock.service.keeper }

    /// Makes a marker, if the lock and its store allow it.
    ///
    /// - Parameters:
    ///   - lock: The lock.
    ///   - schedule: The slots.
    ///   - guarantee: Whether the slot is marked before or after its work.
    ///   - repeats: Whether the work runs although its slot has had a run.
    /// - Throws: ``LockError/invalid(_:)`` or ``LockError/unsupported(store:feature:)``.
    package init(
        _ lock: DistributedLock,
        _ schedule: OnceSchedule,
        _ guarantee: OnceGuarantee,
        repeats: Bool = false
    ) throws(LockError) {
        guard lock.mode == .exclusive else {
            throw .invalid("\"\(lock.name)\" must be an exclusive lock to run work once in a slot")
        }
        try lock.service.checkNotes()
        self.lock = lock
        self.schedule = schedule
        self.guarantee = guarantee
        self.repeats = repeats
    }

    /// Reads the last run, and the time of the store; retries while the lease lasts.
    ///
    /// - Throws: The errors of the store; also if the note does not show whether the slot had its run, and the work
    ///   must not run twice.
    func look(under lease: Lease) async throws -> Finding {
        let (note, isUnderWay) = try await keeper.outages.retrying(lock.name, .until(deadline(under: lease))) { _ in
            try await store.noteOfRuns(lock.name)
        }
        return try finding(note, isUnderWay: isUnderWay)
    }

    private func finding(_ note: LockNote, isUnderWay: Bool) throws -> Finding {
        let scheduled = scheduledRun?(note.storeTime)
        if !repeats {
            switch schedule.decide(note, guarantee, scheduled: scheduled) {
            case .marked(let run):
                let run = run.settled(isUnderWay: isUnderWay)
                if guarantee == .atMostOnce || run.hasSucceeded { return .done(run) }
            case .unclear(let doubt) where guarantee == .atMostOnce:
                throw LockError.storeFailed(store: store.label, reason: doubt.reason(lock.name, now: note.storeTime))
            // In doubt, at-least-once work runs, for example despite a mark more than a day in the future.
            case .unclear, .due: break
            }
        }
        var holder = lock.service.configuration.holder
        holder.label = lock.options.label ?? holder.label
        let period = scheduled?.period ?? schedule.period(at: note.storeTime)
        let slot = period.map { OnceSlot.period($0.start) } ?? schedule.slot(at: note.storeTime)
        let run = OnceRun(slot: slot, began: note.storeTime, holder: holder)
        return .due(DueRun(run: run, period: period, noteBefore: note, start: store.clock.now))
    }

    /// Looks without the lock, since most calls have nothing to do.
    ///
    /// - Returns: `nil` if the work runs in any case, and if the store cannot be reached. The look under the lock
    ///   decides then.
    /// - Throws: Errors that waiting does not solve.
    func lookWithoutLock() async throws -> Finding? {
        if repeats { return nil }
        do {
            let (note, isUnderWay) = try await store.noteOfRuns(lock.name)
            return try finding(note, isUnderWay: isUnderWay)
        } catch let error as LockError where keeper.outages.isOutage(error) {
            // The acquire that follows waits for the store, and looks again.
            return nil
        }
    }

    /// Marks the slot before its work begins, if the work runs at most once.
    ///
    /// - Throws: ``LockError/lost(_:_:)`` if the lock is no longer held; the errors of the store. The work must not
    ///   begin then. The slot may be marked all the same: see ``takeBack(_:_:)``.
    package func begin(_ due: DueRun, _ lease: Lease) async throws {
        warnOfDisplacedSlot(due)
        guard guarantee == .atMostOnce else {
            if due.hasDurableOutcome { try await lock.service.checkDurability(of: .note, under: lease) }
            return
        }
        var note = due.note
        note.owner = lease.owner
        guard try await write(note.bytes, keptFor: lifetime(of: note), isDurable: true, lease) == true else {
            throw loss(of: lease)
        }
    }

    /// Undoes ``begin(_:_:)`` because the work has not begun: writes the former note again, also in a cancelled task.
    /// So a command that cannot be executed does not use up its slot.
    ///
    /// - Throws: The errors of the store. The slot may stay marked.
    package func takeBack(_ due: DueRun, _ lease: Lease) async throws {
        guard guarantee == .atMostOnce else { return }
        let answer = await writeInAnyCase(due.noteBefore.bytes, keptFor: OnceSchedule.namedSlotLifetime, lease)
        guard try answer.get() != nil else { throw noAnswer }
        await store.restartAware?.saveRemoval(of: .note, beside: lock.name)
    }

    /// Records how the work has ended, also in a cancelled task. Work that runs at least once marks its slot now, if it
    /// has succeeded.
    ///
    /// - Parameters:
    ///   - due: The run.
    ///   - code: The exit code; 0 for success.
    ///   - lease: The lease under which the work was done.
    /// - Returns: The error if the end of work that runs at most once may not be recorded; it has been logged.
    /// - Throws: ``OnceMarkError`` if work may be repeated that runs at least once.
    @discardableResult
    package func end(_ due: DueRun, code: Int32, _ lease: Lease) async throws(OnceMarkError) -> LockError? {
        guard guarantee == .atMostOnce || code == 0 else { return nil }
        let elapsed = due.start.duration(to: store.clock.now) / .microseconds(1)
        let (time, _) = due.run.began.microseconds.addingReportingOverflow(Int64(elapsed))
        var note = due.note
        note.run.end = OnceRun.End(time: UnixTime(microseconds: time), code: code)
        let reason: LockError
        // Without the lock, only a mark that must be there is worth a request. Closing keeps the lock for its body.
        let isWritable = guarantee == .atLeastOnce || [nil, .closed].contains(lease.state.lossReason)
        var answer = Result<Bool?, any Error>.success(false)
        if isWritable {
            let time = lifetime(of: note)
            answer = await writeInAnyCase(note.bytes, keptFor: time, isDurable: due.hasDurableOutcome, lease)
        }
        switch answer {
        case .success(true?): return nil
        case .success(false?): reason = loss(of: lease)
        case .success(nil): reason = noAnswer
        case .failure(let error):
            reason = error as? LockError ?? .unreachable(store: store.label, reason: "\(error)")
        }
        if guarantee == .atLeastOnce { throw OnceMarkError(name: lock.name, slot: due.run.slot, reason: reason) }
        lock.service.configuration.logger.warning(
            "The end of a run could not be recorded, so other clients do not know its outcome: \(reason)",
            metadata: LockMetadata.of(lease.record.claim)
        )
        return reason
    }

    private func warnOfDisplacedSlot(_ due: DueRun) {
        guard due.period == nil, let former = OnceNote(due.noteBefore.bytes) else { return }
        guard let displaced = due.note.slot(displacedFrom: former) else { return }
        let age = due.run.began.age(of: displaced.began) ?? .zero
        if age < Self.shortestSlotMemory { lock.service.warnOnce(.slotDisplaced(lock.name, age: age)) }
    }

    /// How long the store has to keep a note: as long as the longest slot in it needs.
    private func lifetime(of note: OnceNote) -> Duration {
        note.earlier.isEmpty ? schedule.noteLifetime : max(schedule.noteLifetime, OnceSchedule.namedSlotLifetime)
    }

    private func deadline(under lease: Lease) -> LeaseClock.Instant { keeper.outages.deadline(under: lease.record) }

    /// Writes a note; retries while the lease lasts.
    ///
    /// - Returns: Whether it is written; `nil` if the lock is lost, and an attempt without an answer may have written
    ///   it.
    private func write(_ note: [UInt8], keptFor time: Duration, isDurable: Bool, _ lease: Lease) async throws -> Bool? {
        try await keeper.outages.retrying(lock.name, .until(deadline(under: lease))) { mayBeWritten -> Bool? in
            let isWritten = try await store.writeNote(
                note,
                under: lease.record.claim,
                keptFor: time,
                isDurable: isDurable
            )
            return !isWritten && mayBeWritten ? nil : isWritten
        }
    }

    /// Writes a note, also in a cancelled task. Such a task waits no longer than for a release.
    ///
    /// - Returns: As ``write(_:keptFor:isDurable:_:)``; also `nil` if the store has not answered in time.
    private func writeInAnyCase(
        _ note: [UInt8],
        keptFor time: Duration,
        isDurable: Bool = false,
        _ lease: Lease
    ) async -> Result<Bool?, any Error> {
        let outcome = Latch<Result<Bool?, any Error>>()
        // A little longer than the attempts, whose last error is the better reason.
        var end: LeaseClock.Instant { deadline(under: lease).advanced(by: .seconds(1)) }
        let start = store.clock.now
        keeper.releases.start(onCallersThread: true) {
            do {
                outcome.open(.success(try await write(note, keptFor: time, isDurable: isDurable, lease)))
            } catch {
                outcome.open(.failure(error))
            }
        }
        // One attempt at a durable write can outlast a short lease, which is renewed meanwhile.
        repeat {
            if let answer = await keeper.value(of: outcome, from: start, until: end) { return answer }
        } while isDurable && !Task.isCancelled && store.clock.now < end
        return .success(nil)
    }

    private var noAnswer: LockError { .unreachable(store: store.label, reason: "it has not answered in time") }

    private func loss(of lease: Lease) -> LockError { .lost(lease.name, lease.state.lossReason ?? .removed) }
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
