import DistributedLocks

/// One `once` request of `dlock serve`: a job that runs once for each period or name, across all clients.
///
/// The job's "mark", a record stored beside its lock, tells whether it has run. This type acquires the lock, reads the
/// mark, and records the start if the job is due. The work itself runs in the "owner", the process that has sent the
/// request. The owner's `release` brings the outcome, which is written to the mark before the lock is released.
struct ServedJob {
    let id: Int64
    let request: OnceRequest
    let schedule: OnceSchedule
    /// The job's place among the owner's requests for the same name.
    let turn: RequestTurns.Turn
    /// When the request's line was read. The timeout counts from then.
    let start: LeaseClock.Instant
    let session: ServeSession

    private var lock: DistributedLock {
        session.service.lock(request.lock.name, options: LockOptions(ttl: request.lock.ttl, label: request.lock.label))
    }

    /// Waits for the lock, if the job is due.
    func run() async throws -> RequestResult {
        // A simulated date stands still, so that the wait for a period would never end.
        let marker = try request.makeMarker(of: lock, session.simulation == nil ? schedule : schedule.withoutLead)
        try session.simulation?.checkNotBusy([lock.name], timeout: request.timeout(for: marker))
        let timeout = try await session.turns.wait(for: turn, timeout: request.timeout(for: marker), since: start)
        session.turns.pass(turn)
        switch try await lock.awaitTurn(marker, timeout: timeout, options: waitOptions) {
        case .done(let run):
            return .ended(alreadyDone(run))
        case .due(let due, let lease):
            do {
                return .granted(try await begin(due, marker, lease))
            } catch {
                await lease.release()
                throw error
            }
        }
    }

    private var waitOptions: OnceMarker.WaitOptions {
        var options = OnceMarker.WaitOptions()
        options.onPeriodWait = { [id, session] time in session.send(.waiting(id: id, time)) }
        return options
    }

    private func begin(_ due: OnceMarker.DueRun, _ marker: OnceMarker, _ lease: Lease) async throws -> ServedHold {
        do {
            try await marker.begin(due, lease)
        } catch {
            await takeBack(due, marker, lease)
            throw error
        }
        let recorder = await lock.beginRecord(of: due, under: lease)
        var grant = ServeEvent.Grant(of: [lease])
        grant.periodStart = due.period.map { schedule.localText(of: $0.start) }
        grant.periodEnd = due.period.map { schedule.localText(of: $0.end) }
        return ServedHold(
            id: id,
            name: lease.name,
            leases: LeaseGroup(leases: [lease]),
            grant: grant,
            holdAtMost: request.holdAtMost,
            session: session,
            ending: { hold in await finish(hold, due, marker, lease, recorder) }
        )
    }

    /// Records the outcome, and releases the lock. Returns the event `ended`.
    private func finish(
        _ hold: ServedHold,
        _ due: OnceMarker.DueRun,
        _ marker: OnceMarker,
        _ lease: Lease,
        _ recorder: HoldRecorder
    ) async -> ServeEvent {
        recorder.stop()
        // On files this task has begun on the thread that reads the input, which should not wait for the disk.
        await Task.yield()
        // In a cancelled task, a write of the mark waits for the store no longer than a release does.
        withUnsafeCurrentTask { $0?.cancel() }
        let hasProtectedWork = hold.loss == nil && lease.state.isValid
        let outcome = hold.isReported ? session.outcome(of: id) : .notStarted
        let markError = await record(outcome, of: due, marker, lease)
        await lock.endRecord(recorder, as: recorded(outcome, hasProtectedWork: hasProtectedWork, hold))
        let failure = markError.map { ServeFailure(notRecorded: $0, after: hold.loss) }
        return await hold.release(with: failure, hasProtectedWork: hasProtectedWork)
    }

    /// The outcome for the history; `nil` if there was no attempt.
    private func recorded(_ outcome: RunOutcome?, hasProtectedWork: Bool, _ hold: ServedHold) -> HoldRecord.Outcome? {
        switch outcome {
        case .notStarted: nil
        case nil: .interrupted
        case _ where !hasProtectedWork: hold.loss?.reason == LossReason.heldTooLong.protocolWord ? .heldTooLong : .lost
        case .succeeded: .ended(code: 0)
        case .failed: .ended(code: 1)
        }
    }

    /// Records the outcome in the job's mark. Returns an error if work that has succeeded could not be recorded, and
    /// may therefore be repeated.
    private func record(
        _ outcome: RunOutcome?,
        of due: OnceMarker.DueRun,
        _ marker: OnceMarker,
        _ lease: Lease
    ) async -> OnceMarkError? {
        switch outcome {
        case .succeeded:
            // This task is cancelled, so write the mark in another one, which can retry while the lease lasts.
            return await session.untilClosing { await end(due, code: 0, marker, lease) }
        case .failed:
            return await end(due, code: 1, marker, lease)
        case .notStarted:
            await takeBack(due, marker, lease)
            return nil
        case nil:
            // The owner has died. A mark without an end counts as interrupted once its lock is released.
            return nil
        }
    }

    private func end(_ due: OnceMarker.DueRun, code: Int32, _ marker: OnceMarker, _ lease: Lease) async
        -> OnceMarkError?
    {
        let wasValid = lease.state.isValid
        do {
            let failure = try await marker.end(due, code: code, lease)
            // The owner hears of a loss anyway.
            let isLost = !wasValid || lease.state.lossReason?.isReportedByStore == true
            if let failure, !isLost {
                session.warn("the end of the run of \"\(lease.name)\" may not be recorded: \(failure)")
            }
            return nil
        } catch {
            return error
        }
    }

    /// Restores the previous mark, since the work has not begun and the job is still due.
    private func takeBack(_ due: OnceMarker.DueRun, _ marker: OnceMarker, _ lease: Lease) async {
        do {
            try await marker.takeBack(due, lease)
        } catch {
            session.warn("\"\(lease.name)\" may be marked as done, though its job has not run: \(error)")
        }
    }

    private func alreadyDone(_ run: OnceRun) -> ServeEvent {
        .answered(id: id, JSONValue.Member(name: "already_done", value: JSONValue(run)))
    }
}
