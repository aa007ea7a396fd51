// The steps of a job, which is work that runs once in a slot: the wait for its turn, and its body between the marks.

extension DistributedLock {
    /// The outcome of the wait of a job that needs only this lock.
    package enum JobTurn: Sendable {
        /// The slot needs a run. The lease is not handed out yet.
        case due(OnceMarker.DueRun, Lease)
        /// The slot has this run, and the lock is not held.
        case done(OnceRun)
    }

    /// Waits for the period and acquires the lock, unless the slot has its run. Warns of a skip that is not as meant.
    ///
    /// - Throws: ``JobFailedError``, and as ``OnceMarker/awaitTurn(_:acquire:)``.
    package func awaitTurn(
        _ marker: OnceMarker,
        timeout: Duration?,
        options: OnceMarker.WaitOptions = OnceMarker.WaitOptions(),
        onQueued: (@Sendable (Contention) -> Void)? = nil
    ) async throws -> JobTurn {
        let turn = try await marker.awaitTurn(options) { waited in
            let limit = service.waitLimit(timeout: timeout.map { $0 - waited })
            // `holdAtLeast` applies only to work, so the lease is handed out when the work begins.
            let lease = try await service.acquire(self, waitLimit: limit, onQueued: onQueued, isHandedOut: false)
            return LeaseGroup(leases: [lease])
        }
        switch turn {
        case .due(let due, let held):
            return .due(due, held.leases[0])
        case .done(let run, let held):
            await held?.release()
            if run.isOfFormerSchedule { service.warnOnce(.skippedForFormerSchedule(name)) }
            guard run.hasFailed else { return .done(run) }
            if marker.reportsOnlySuccess { throw JobFailedError(name: name, run: run) }
            // A service has logged the failure where it happened.
            if marker.scheduledRun == nil {
                service.warnOnce(.skippedForFailedRun(name, slot: run.slotText, failure: run.failureText))
            }
            return .done(run)
        }
    }

    /// Begins to write an attempt into the history, beside its work.
    package func beginRecord(of due: OnceMarker.DueRun, under lease: Lease) async -> HoldRecorder {
        let recorder = HoldRecorder(LeaseGroup(leases: [lease]), of: service, slot: due.slotText, isBesideWork: true)
        _ = await recorder.begin()
        return recorder
    }

    /// Ends the record of an attempt; removes it if `outcome` is `nil`. Call it under the lock, since a record without
    /// an end looks interrupted once the lock is free.
    package func endRecord(_ recorder: HoldRecorder, as outcome: HoldRecord.Outcome?) async {
        let error = if let outcome { await recorder.end(outcome) } else { await recorder.discard() }
        if let error { service.warnOnce(.attemptNotRecorded(name, reason: "\(error)")) }
    }

    /// Runs `body`, and records the run. Releases the lease in every case.
    func run<Value: Sendable>(
        _ due: OnceMarker.DueRun,
        _ marker: OnceMarker,
        under lease: Lease,
        body: sending @escaping @concurrent (Lease, OnceMarker.DueRun) async throws -> Value
    ) async throws -> Value {
        // Has the result of a body that has returned under a valid lease.
        let finished = Latch<Value>()
        do {
            return try await ScopedHold(lease, form: .job).run { lease in
                try await marker.beginOrTakeBack(due, lease)
                let recorder = await beginRecord(of: due, under: lease)
                let result: Result<Value, any Error>
                do {
                    result = .success(try await body(lease, due))
                } catch {
                    result = .failure(error)
                }
                recorder.stop()
                let wasValid = lease.state.isValid
                let code: Int32 = if case .success = result { 0 } else { 1 }
                let outcome = lease.lossOfProtection.map(HoldRecord.Outcome.init) ?? .ended(code: code)
                var markError: (any Error)?
                do {
                    try await marker.end(due, code: code, lease)
                } catch {
                    markError = error
                }
                await endRecord(recorder, as: outcome)
                let value = try result.get()
                if let markError { throw markError }
                if wasValid { finished.open(value) }
                return value
            }
        } catch LockError.lost(let name, let reason) {
            // The lease can run out while the store does not take the mark. That has not harmed the finished work.
            guard !reason.isReportedByStore, let value = finished.current else { throw LockError.lost(name, reason) }
            return value
        }
    }
}

extension OnceMarker {
    /// Marks the slot if the work runs at most once, and hands out the lease.
    fileprivate func beginOrTakeBack(_ due: DueRun, _ lease: Lease) async throws {
        do {
            try await begin(due, lease)
            if let loss = lease.handOut() { throw loss }
        } catch {
            let isTakenBack = (try? await takeBack(due, lease)) != nil
            guard !isTakenBack, let error = error as? LockError, !error.isRefusal else { throw error }
            throw error.adding("the slot may be used up, though its job has not run")
        }
    }
}
