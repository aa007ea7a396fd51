import Logging

/// Reads and writes the note with the runs of a lock; ``OnceNote`` describes its meaning.
package struct OnceMarker: Sendable {
    /// A run although the slot may have had one.
    package enum Rerun: Hashable, Sendable {
        /// Of the named slot, or of the present period if that has had a run.
        case present
        /// Of this period, which must not lie in the future.
        case period(JobPeriod)
    }

    /// The run that a slot needs.
    package struct DueRun: Sendable {
        var run: OnceRun
        /// The period that the work is told; `nil` for a named slot.
        package let period: JobPeriod?
        /// The end of the period as the mark has it.
        let periodEnd: UnixTime?
        /// The note that has shown the run to be due, and that its mark replaces.
        let noteBefore: LockNote
        let start: LeaseClock.Instant
        /// `false` for a past period whose mark would replace that of a later one.
        let isMarked: Bool

        /// How long it is until the period begins; zero if it has.
        package var lead: Duration { period?.start.age(of: noteBefore.storeTime) ?? .zero }

        /// The slot as the history shows it.
        package var slotText: String {
            period.map { $0.start.shortText(minutesFromUTC: $0.secondsFromUTC / 60) } ?? run.slotText
        }

        /// Later work relies on how a named slot has ended. A period is followed by the next one.
        fileprivate var hasDurableOutcome: Bool { period == nil }

        /// The note of the run.
        fileprivate var note: OnceNote {
            var note = OnceNote(run, after: OnceNote(noteBefore.bytes))
            note.periodEnd = periodEnd
            return note
        }
    }

    let lock: DistributedLock
    package let schedule: OnceSchedule
    let guarantee: OnceGuarantee
    let rerun: Rerun?
    /// For a caller with a timer: the run that it asks for at a time of the store.
    var scheduledRun: (@Sendable (UnixTime) -> ScheduledRun)?

    var store: any LockStore { lock.service.store }
    var keeper: LeaseKeeper { lock.service.keeper }

    /// Makes a marker, if the lock and its store allow it.
    ///
    /// - Parameters:
    ///   - lock: The lock.
    ///   - schedule: The slots.
    ///   - guarantee: Whether the slot is marked before or after its work.
    ///   - rerun: The slot that runs although it may have had a run.
    /// - Throws: ``LockError/invalid(_:)`` or ``LockError/unsupported(store:feature:)``.
    package init(
        _ lock: DistributedLock,
        _ schedule: OnceSchedule,
        _ guarantee: OnceGuarantee,
        rerun: Rerun? = nil
    ) throws(LockError) {
        guard lock.mode == .exclusive else {
            throw .invalid("\"\(lock.name)\" must be an exclusive lock to run work once in a slot")
        }
        try lock.service.checkNotes()
        self.lock = lock
        self.schedule = schedule
        self.guarantee = guarantee
        self.rerun = rerun
    }

    /// How long a library's call waits for the lock, unless it has a timeout of its own; `nil` for no limit.
    ///
    /// A due period has to outlast a holder that has died. It must not wait for ever, since polls would pile up.
    package var defaultTimeout: Duration? {
        guard !reportsOnlySuccess else { return nil }
        return leaseTime + .seconds(5)
    }

    /// Whether a library's call throws unless the work has succeeded. A poll of a period must survive a skip.
    package var reportsOnlySuccess: Bool { schedule.isNamed || rerun != nil }

    /// How long the lock of a holder that has died lasts.
    var leaseTime: Duration { keeper.outages.lifetime(ttl: lock.options.ttl ?? lock.service.configuration.ttl) }

    /// Saves the slot that the mark will displace, and marks the new one now if its work runs at most once.
    ///
    /// - Throws: ``LockError/lost(_:_:)`` if the lock is no longer held; the errors of the store. The work must not
    ///   begin then. The slot may be marked all the same: see ``takeBack(_:_:)``.
    package func begin(_ due: DueRun, _ lease: Lease) async throws {
        guard due.isMarked else { return }
        if let displaced = OnceNote(due.noteBefore.bytes).flatMap(due.note.slot(displacedFrom:)) {
            try await SlotArchive(lock: lock).save(displaced, at: due.run.began)
        }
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
        guard guarantee == .atMostOnce, due.isMarked else { return }
        let answer = await writeInAnyCase(due.noteBefore.bytes, keptFor: OnceSchedule.namedSlotLifetime, lease)
        guard try answer.get() != nil else { throw noAnswer }
        await lock.service.facets?.saveRemoval(of: .note, beside: lock.name)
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
        guard due.isMarked, guarantee == .atMostOnce || code == 0 else { return nil }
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

    /// How long the store has to keep a note: as long as the longest slot in it needs.
    private func lifetime(of note: OnceNote) -> Duration {
        note.earlier.isEmpty ? schedule.noteLifetime : max(schedule.noteLifetime, OnceSchedule.namedSlotLifetime)
    }

    func deadline(under lease: Lease) -> LeaseClock.Instant { keeper.outages.deadline(under: lease.record) }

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
