import Logging
public import ServiceLifecycle

/// A service that runs its body once in each period, over all processes that have it.
///
/// ```swift
/// let report = try PeriodicJobService(locks.lock("report"), each: .day, zone: "Europe/Berlin") { lease in
///     try await sendReport()
/// }
/// try await ServiceGroup(services: [locks, report], logger: logger).run()
/// ```
///
/// The body runs at once if the present period has had no run, and then at the start of each period, by the store's
/// clock. In between the service sends no request. Periods that have passed without a run are not made up for. Runs are
/// recorded as by ``DistributedLock/once(per:from:guarantee:timeout:_:)``, so other programs can share the job.
///
/// Errors of the body are logged. With ``OnceGuarantee/atLeastOnce`` the body is then retried, and the other processes
/// wait for the lock during a run, to take over if it fails. Outages of the store are retried with either guarantee.
///
/// Graceful shutdown ends a wait, and lets a running body finish. A body that stops early has to throw, since a return
/// counts as success.
public struct PeriodicJobService: Service {
    /// Tells the body's errors, which may be about other locks, from those of the job's own lock.
    private struct BodyFailure: Error {
        let error: any Error
    }

    private let lock: DistributedLock
    private let schedule: OnceSchedule
    private let marker: OnceMarker
    private let retryPauses: ClosedRange<Duration>
    private let body: @isolated(any) @Sendable (Lease) async throws -> Void

    private var locks: LockService { lock.service }
    private var loop: ServiceLoop { ServiceLoop(lock: lock) }

    /// Makes a job for each hour, day, week or month. List it after its ``LockService`` in the service group.
    ///
    /// - Parameters:
    ///   - lock: The exclusive lock of the job.
    ///   - period: The period of the calendar.
    ///   - zone: A name in the system's time zone database, which is read now.
    ///   - guarantee: Whether failed or interrupted work is skipped (the default) or retried.
    ///   - body: The work. It is cancelled when its lease is lost.
    /// - Throws: ``LockError/invalid(_:)`` for an unknown zone, or a lock that is not exclusive;
    ///   ``LockError/unsupported(store:feature:)`` for a store without ``StoreCapabilities/keepsNotes``.
    public init(
        _ lock: DistributedLock,
        each period: CalendarPeriod,
        zone: String = "UTC",
        guarantee: OnceGuarantee = .atMostOnce,
        _ body: @escaping @isolated(any) @Sendable (Lease) async throws -> Void
    ) throws(LockError) {
        try self.init(lock, OnceSchedule(each: period, zone: zone), length: period.length, guarantee, body)
    }

    /// Makes a job for periods of equal length. List it after its ``LockService`` in the service group.
    ///
    /// - Parameters:
    ///   - lock: The exclusive lock of the job.
    ///   - period: How long each period is, from a millisecond to five years.
    ///   - start: When one of the periods begins; 1970-01-01 00:00 UTC by default.
    ///   - guarantee: Whether failed or interrupted work is skipped (the default) or retried.
    ///   - body: The work. It is cancelled when its lease is lost.
    /// - Throws: ``LockError/invalid(_:)`` for a period out of range, or a lock that is not exclusive;
    ///   ``LockError/unsupported(store:feature:)`` for a store without ``StoreCapabilities/keepsNotes``.
    public init(
        _ lock: DistributedLock,
        per period: Duration,
        from start: UnixTime = UnixTime(microseconds: 0),
        guarantee: OnceGuarantee = .atMostOnce,
        _ body: @escaping @isolated(any) @Sendable (Lease) async throws -> Void
    ) throws(LockError) {
        try self.init(lock, OnceSchedule(every: period, from: start), length: period, guarantee, body)
    }

    private init(
        _ lock: DistributedLock,
        _ schedule: OnceSchedule,
        length: Duration,
        _ guarantee: OnceGuarantee,
        _ body: @escaping @isolated(any) @Sendable (Lease) async throws -> Void
    ) throws(LockError) {
        self.lock = lock
        // An early run would count for the next period, but its body would see the old date.
        self.schedule = schedule.withoutLead
        self.body = body
        marker = try OnceMarker(lock, self.schedule, guarantee)
        // A long pause would skip short periods.
        retryPauses = (Duration.zero...(length / 10)).clamped(to: ServiceLoop.pauses)
    }

    /// Runs the job whenever it is due. Returns after graceful shutdown or cancellation, and not before, even if the
    /// ``LockService`` is closed.
    ///
    /// - Throws: A ``LockError`` of the job's lock that waiting cannot solve: `denied`, `unsupported` or `invalid`.
    public func run() async throws {
        try await loop.run {
            while true {
                let alarm = try await settlePeriod()
                while let time = alarm.nextSleep { try await loop.pause(for: time) }
            }
        }
    }

    /// Retries until the present period needs no further run.
    private func settlePeriod() async throws -> JobAlarm {
        var pauses = PollInterval(retryPauses, factor: 2)
        while true {
            do {
                return try await attempt()
            } catch let failure as BodyFailure {
                loop.report(failure.error, "The body of a job failed")
            } catch let error as LockError where !error.isTemporary {
                throw error
            } catch {
                loop.report(error, "An attempt to run a job failed")
            }
            try await loop.pause(for: pauses.next())
        }
    }

    private func attempt() async throws -> JobAlarm {
        try locks.checkOpen()
        let now = try await locks.untilShutdown { try await locks.store.note(of: lock.name).storeTime }
        let alarm = JobAlarm(after: schedule.timeLeft(at: now), on: locks)
        // No timeout: the holder may fail, or may still work for an earlier period.
        let turn = try await locks.untilShutdown { try await lock.awaitTurn(marker, timeout: nil) }
        if case .granted(let held) = turn { try await work(under: held.leases[0]) }
        return alarm
    }

    private func work(under lease: Lease) async throws {
        try await lease.declineIfShuttingDown()
        do {
            _ = try await lock.runIfDue(marker, under: lease) { try await runBody($0) }
        } catch let error as OnceMarkError where lease.state.lossReason == nil {
            guard error.reason.isTemporary else { throw error.reason }
            // With a store that refuses every mark, retries would repeat finished work for the whole period.
            loop.report(error, "The run of a job could not be recorded")
        }
    }

    private func runBody(_ lease: Lease) async throws {
        do {
            try await body(lease)
        } catch  where !(error is CancellationError) {
            throw BodyFailure(error: error)
        }
    }
}
