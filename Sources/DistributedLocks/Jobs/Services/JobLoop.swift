import Logging

/// One `run()` of a ``PeriodicJobService``: sleeps until the job is due by the store's clock, acquires the lock, and
/// runs the body unless the period has had its run. An error of the body, or a temporary error of the store, is logged
/// and does not end the loop.
///
/// Many processes run this loop for one job. The lock keeps their runs apart, and the mark, a record of the last run
/// that the store keeps beside the lock, tells them whether the period has had its run.
struct JobLoop: Sendable {
    typealias Body = @isolated(any) @Sendable (Lease, JobPeriod) async throws -> Void

    /// Tells the body's errors, which may be about other locks, from those of the job's own lock.
    private struct BodyFailure: Error {
        let error: any Error
    }

    private let lock: DistributedLock
    private let timetable: JobTimetable
    /// Reads and writes the mark.
    private let marker: OnceMarker
    private let body: Body
    private let metrics: JobMetrics?
    /// Reads the store's time and the mark, says which run may start, and reports missed ones.
    private let watch: JobWatch
    /// Decides whether to retry after the store has denied access. A denial at the first start is a wrong setting.
    private let denials: DenialGrace

    private var locks: LockService { lock.service }
    private var loop: ServiceLoop { ServiceLoop(lock: lock) }

    init(_ lock: DistributedLock, _ timetable: JobTimetable, _ marker: OnceMarker, _ body: @escaping Body) {
        self.lock = lock
        self.timetable = timetable
        self.marker = marker
        self.body = body
        metrics = JobMetrics(store: lock.service.store.label, factory: lock.service.configuration.metricsFactory)
        watch = JobWatch(lock, timetable, marker.guarantee, metrics: metrics)
        denials = DenialGrace(lock.service)
    }

    /// Runs the job whenever it is due. Ends only by throwing.
    func run() async throws {
        while true {
            let alarm = try await watchedAttempts()
            denials.storeAccepted()
            while let time = alarm.nextSleep { try await loop.pause(for: time) }
        }
    }

    /// The attempts can outlast periods, which the watch reports meanwhile. An idle job needs no watch.
    private func watchedAttempts() async throws -> JobAlarm {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask(executorPreference: locks.configuration.taskExecutor) { try await watch.run() }
            defer { group.cancelAll() }
            return try await attemptWithRetries()
        }
    }

    private func attemptWithRetries() async throws -> JobAlarm {
        // A long pause would skip short periods.
        let limits = (Duration.zero...(timetable.length / 10)).clamped(to: ServiceLoop.pauses)
        var pauses = PollInterval(limits, factor: 2)
        while true {
            do {
                return try await attempt()
            } catch let failure as BodyFailure {
                loop.report(failure.error, "The body of a job failed")
            } catch {
                if let error = error as? LockError, isFatal(error) { throw error }
                loop.report(error, "An attempt to run a job failed")
            }
            try await loop.pause(for: pauses.next())
        }
    }

    private func isFatal(_ error: LockError) -> Bool {
        !error.isTemporary && !denials.tolerates(error)
    }

    /// Runs the job if it is due.
    ///
    /// - Returns: The alarm for the next attempt.
    private func attempt() async throws -> JobAlarm {
        try locks.checkOpen()
        let reading = try await watch.read()
        let run = timetable.run(at: reading.storeTime)
        switch watch.verdict(on: reading.note) {
        case .skip:
            break
        case .tooLate:
            watch.close(run)
            reportTooLate(run, isFirstRun: reading.note.bytes.isEmpty)
        case .start:
            // This pause is without the lock, so that a process whose clock is right can run the job meanwhile.
            if let time = clockWait(storeTime: reading.storeTime) { try await loop.pause(for: time) }
            guard try await takeTurn(expecting: run) else { return JobAlarm(after: .zero, on: locks) }
        }
        return reading.alarm(at: timetable.run(after: run).dueTime)
    }

    /// Waits for the lock, and runs the body unless another process has done so.
    ///
    /// - Returns: `false` if the lock came at a time at which no run may start, so that the job has to look again.
    private func takeTurn(expecting expected: ScheduledRun) async throws -> Bool {
        // No timeout: the holder may fail, or may still work for an earlier period.
        let turn = try await locks.untilShutdown {
            try await lock.awaitTurn(marker, timeout: nil) { _ in denials.storeAccepted() }
        }
        guard case .due(let due, let lease) = turn else {
            watch.close(expected)
            // The run that has ended the wait may be that of a later period, so that this one is missed.
            if watch.isOpen(expected) { _ = try await watch.read() }
            return true
        }
        try await lease.declineIfShuttingDown()
        watch.take(due.noteBefore)
        guard mayStart(after: due.noteBefore, expecting: expected) else {
            await lease.release()
            return false
        }
        try await work(due, under: lease)
        return true
    }

    /// Whether a run may start by the note that was read under the lock. That may have been long after `expected`.
    private func mayStart(after note: LockNote, expecting expected: ScheduledRun) -> Bool {
        guard watch.verdict(on: note) == .start else { return false }
        return timetable.run(at: note.storeTime) == expected || clockWait(storeTime: note.storeTime) == nil
    }

    /// How long a due run waits for the local wall clock to reach the due time too; `nil` if it does not wait.
    private func clockWait(storeTime: UnixTime) -> Duration? {
        timetable.clockWait(storeTime: storeTime, localTime: locks.configuration.wallClock.now)
    }

    private func work(_ due: OnceMarker.DueRun, under lease: Lease) async throws {
        let run = timetable.run(at: due.noteBefore.storeTime)
        do {
            try await lock.run(due, marker, under: lease) { lease, due in
                try await runBody(lease, due.requirePeriod())
            }
        } catch let error as OnceMarkError where lease.state.lossReason == nil {
            if isFatal(error.reason) { throw error.reason }
            // With a store that refuses every mark, retries would repeat finished work for the whole period.
            loop.report(error, "The run of a job could not be recorded")
        }
        watch.settle(run)
    }

    /// At a job's first deployment, the skip is what the limit is for.
    private func reportTooLate(_ run: ScheduledRun, isFirstRun: Bool) {
        locks.configuration.logger.log(
            level: isFirstRun ? .info : .warning,
            "A run of a job is too late to start",
            metadata: [LockMetadata.name: "\(lock.name)", "lock.period": "\(run.period)"]
        )
    }

    private func runBody(_ lease: Lease, _ period: JobPeriod) async throws {
        denials.storeAccepted()
        do {
            try await body(lease, period)
            metrics?.runSucceeded()
        } catch {
            metrics?.runFailed()
            throw error is CancellationError ? error : BodyFailure(error: error)
        }
    }
}
