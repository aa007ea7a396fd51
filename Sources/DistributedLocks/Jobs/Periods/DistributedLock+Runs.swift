// Reads and erases the record of a job's last run. That record is in the note, a small text that the store keeps beside
// the lock. A run without a recorded end is under way if its owner still holds the lock, and interrupted otherwise.
//
// A job is work that runs once in a slot: a period, or a name. A run's owner is the ID of its request for the lock.

extension DistributedLock {
    /// The last run of work that runs once in a slot, in whatever state; see
    /// ``once(per:from:guarantee:timeout:_:)-5kf6a``.
    ///
    /// Of at-least-once work, only successful runs count here; see ``lastFailure()``. A run was interrupted if it is not
    /// under way and has no end.
    ///
    /// - Returns: The run; `nil` if the store remembers none.
    /// - Throws: The errors of the store; ``LockError/storeFailed(store:reason:)`` if a newer version of this package
    ///   has recorded the run, and ``LockError/unsupported(store:feature:)`` for a store without
    ///   ``StoreCapabilities/keepsNotes``.
    public func lastRun() async throws -> OnceRun? {
        try service.checkNotes()
        let (note, isUnderWay) = try await service.outages.outlastingSlowLookup(name) {
            try await service.store.noteOfRuns(name, needsTime: false)
        }
        guard !OnceNote.isNewer(note.bytes) else {
            throw LockError.storeFailed(
                store: service.store.label,
                reason:
                    "the last run of \"\(excerpt(name.text))\" was recorded by a newer version of this package; upgrade this program"
            )
        }
        return OnceNote(note.bytes)?.run.settled(isUnderWay: isUnderWay)
    }

    /// The latest attempt of this job that has failed, lost its lock or was interrupted, among the last ten. An
    /// interrupted one counts until another run follows it.
    ///
    /// - Throws: As ``LockService/history(of:resource:)-(String,_)``.
    public func lastFailure() async throws -> HoldRecord? {
        let notes = try HistoryNotes(of: name, service)
        // Most locks have no history.
        guard try await notes.hasHead() else { return nil }
        let failures = try await notes.records().filter { record in
            record.slot != nil && ![.running, .ended(code: 0)].contains(record.outcome)
        }
        guard failures.last?.outcome == .interrupted, let run = try await lastRun() else { return failures.last }
        return failures.last { $0.outcome != .interrupted || run.confirmsInterruption(of: $0) }
    }

    /// Forgets all runs of work that runs once in a slot, so that the current slot gets another one: for example if the
    /// clock of the store was far ahead during the last run.
    ///
    /// - Parameter timeout: The timeout for acquiring the lock, which a run in progress holds; none if `nil`.
    /// - Throws: As ``withLock(timeout:_:)``, and as ``lastRun()``.
    public func forgetRuns(timeout: Duration? = nil) async throws {
        try service.checkNotes()
        let store = service.store
        try await withLock(timeout: timeout) { lease in
            let mark = try await OnceNote(store.note(of: name).bytes)
            if mark?.isFull == true { try await SlotArchive(lock: self).forget() }
            // An empty note has no runs. The write is refused if the lock is no longer held.
            guard try await store.writeNote([], under: lease.record.claim, keptFor: .seconds(1)) else {
                throw LockError.lost(lease.name, lease.state.lossReason ?? .removed)
            }
        }
        await service.facets?.saveRemoval(of: .note, beside: name)
    }
}

extension LockService {
    /// Throws if the store cannot remember runs.
    func checkNotes() throws(LockError) {
        guard store.capabilities.keepsNotes else {
            throw .unsupported(store: store.label, feature: "work that runs once in a slot")
        }
    }
}

extension LockStore {
    /// The note beside a lock, and whether its run is under way.
    ///
    /// - Parameters:
    ///   - name: The name of the lock.
    ///   - needsTime: Whether the time of the store is needed. If not, the call only reads.
    /// - Returns: The note, and whether its run is under way.
    /// - Throws: The errors of the store.
    func noteOfRuns(_ name: LockName, needsTime: Bool = true) async throws -> (note: LockNote, isUnderWay: Bool) {
        func read() async throws -> LockNote {
            guard !needsTime else { return try await self.note(of: name) }
            return LockNote(bytes: try await peekNote(of: name), storeTime: UnixTime(microseconds: 0))
        }
        let note = try await read()
        // Without an owner in the note, no run is open.
        guard let owner = OnceNote(note.bytes)?.owner else { return (note, false) }
        if try await status(of: name).holders.contains(where: { $0.owner == owner }) { return (note, true) }
        // The run may have ended between the two requests, and another one may have begun.
        let later = try await read()
        return (later, OnceNote(later.bytes)?.owner.map { $0 != owner } ?? false)
    }
}

extension OnceRun {
    /// Whether an attempt without a recorded end has failed, given that this is the job's last run.
    ///
    /// The history gets only a second, so on a slow link it also lacks the end of a success. The mark is reliable, but
    /// shows no earlier attempt.
    fileprivate func confirmsInterruption(of attempt: HoldRecord) -> Bool {
        attempt.slot == slotText ? hasFailed : attempt.began > end?.time ?? began
    }

    /// Corrects a run that has no recorded end: it is under way, not interrupted, if its client still holds the lock.
    func settled(isUnderWay: Bool) -> OnceRun {
        guard isInterrupted, isUnderWay else { return self }
        var run = self
        (run.isInterrupted, run.isUnderWay) = (false, true)
        return run
    }
}
