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

    /// The lock was granted in another period, whose run has to wait.
    private struct NotDueYet: Error {}

    private let lock: DistributedLock
    private let timetable: JobTimetable
    /// Reads and writes the mark.
    private let marker: OnceMarker
    private let body: Body
    private let metrics: JobMetrics?
    /// Reads the store's time and the mark, and reports periods that have ended without a run.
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
        watch = JobWatch(lock, timetable, metrics: metrics)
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
            } catch is NotDueYet {
                continue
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
    /// - Returns: The alarm for the next time at which it is due.
    private func attempt() async throws -> JobAlarm {
        try locks.checkOpen()
        let reading = try await watch.readStoreTime()
        let now = reading.storeTime
        let period = timetable.period(at: now)
        let dueTime = timetable.dueTime(in: period)
        guard dueTime <= now else { return reading.alarm(at: dueTime) }
        // This pause is without the lock, so that a process whose clock is right can run the job meanwhile.
        if let time = clockWait(storeTime: now) { try await loop.pause(for: time) }
        // No timeout: the holder may fail, or may still work for an earlier period.
        let turn = try await locks.untilShutdown {
            try await lock.awaitTurn(marker, timeout: nil) { _ in denials.storeAccepted() }
        }
        if case .granted(let held) = turn { try await work(under: held.leases[0], expecting: period) }
        watch.settle(period)
        return reading.alarm(at: timetable.dueTime(in: timetable.period(at: period.end)))
    }

    /// How long a due run waits for the local wall clock to reach the due time too; `nil` if it does not wait.
    private func clockWait(storeTime: UnixTime) -> Duration? {
        timetable.clockWait(storeTime: storeTime, localTime: locks.configuration.wallClock.now)
    }

    private func work(under lease: Lease, expecting period: JobPeriod) async throws {
        try await lease.declineIfShuttingDown()
        do {
            _ = try await lock.runIfDue(marker, under: lease) { due in
                try await admit(at: due.began, under: lease, expecting: period)
            } body: { lease, due in
                try await runBody(lease, timetable.period(at: due.began))
            }
        } catch let error as OnceMarkError where lease.state.lossReason == nil {
            if isFatal(error.reason) { throw error.reason }
            // With a store that refuses every mark, retries would repeat finished work for the whole period.
            loop.report(error, "The run of a job could not be recorded")
        }
    }

    /// Throws unless the job is due at `storeTime`, which was read under the lock. The lock may have been granted long
    /// after the period `expected`.
    private func admit(at storeTime: UnixTime, under lease: Lease, expecting expected: JobPeriod) async throws {
        let period = timetable.period(at: storeTime)
        guard timetable.dueTime(in: period) <= storeTime else { throw NotDueYet() }
        guard period != expected else { return }
        guard clockWait(storeTime: storeTime) == nil else { throw NotDueYet() }
        // The new mark would hide the periods that have passed during the wait.
        _ = try await watch.readStoreTime(under: lease)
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
