public import ServiceLifecycle

/// A service that runs its body once in each period, over all processes that have it.
///
/// ```swift
/// let report = try PeriodicJobService(
///     locks.lock("report"), each: .day, at: TimeOfDay(hour: 3), zone: "Europe/Berlin"
/// ) { lease, period in
///     try await sendReport(until: period.start)
/// }
/// try await ServiceGroup(services: [locks, report], logger: logger).run()
/// ```
///
/// A run is due from the start of its period, or from its time of day, until the next run is due. The store's clock
/// decides. The body runs as soon as a run is due and has not happened. In between the service sends no request. A run
/// that is missed is logged, and is not made up for. Runs are recorded as by
/// ``DistributedLock/once(per:from:guarantee:timeout:_:)-5kf6a``, so other programs can share the job.
///
/// **A first deployment runs the present period at once**, if its time has passed. ``starting(within:)`` prevents that.
///
/// Compute dates from the body's ``JobPeriod``, since a late run can begin after its period has ended. If this machine's
/// clock is up to 30 s behind the store's, the service also waits until it has reached the due time, but for at most
/// half of the time that the run has left. With a larger lag the job runs at once, and only its period has the right
/// date. Unlike `once`, the service has no margin before a period: a daily job that it starts on Monday at 23:59:50 is
/// Monday's run.
///
/// Errors of the body are logged. With ``OnceGuarantee/atLeastOnce`` the body is then retried, and the other processes
/// wait for the lock during a run, to take over if it fails or its process dies. Outages of the store are retried with
/// either guarantee. The pauses between attempts grow from a second to at most a minute. If the store refuses the mark
/// of finished work, that is logged, and this process does not repeat the work.
///
/// Graceful shutdown ends a wait, and lets a running body finish. A body that stops early has to throw, since a return
/// counts as success.
public struct PeriodicJobService: Service {
    private let lock: DistributedLock
    private var timetable: JobTimetable
    private let marker: OnceMarker
    private let body: JobLoop.Body

    /// Makes a job for each hour, day, week or month. List it after its ``LockService`` in the service group.
    ///
    /// - Parameters:
    ///   - lock: The exclusive lock of the job.
    ///   - period: The period of the calendar.
    ///   - time: When the job is due on the first day of a day, week or month; at the start of the period if `nil`. A
    ///     time that daylight saving skips is due when the gap ends, but at the latest a minute before the period ends.
    ///     One that it repeats is due the first time.
    ///   - zone: A name in the system's time zone database, which is read now.
    ///   - guarantee: Whether failed or interrupted work is skipped (the default) or retried.
    ///   - body: The work, with the period that it counts for. It is cancelled when its lease is lost.
    /// - Throws: ``LockError/invalid(_:)`` for an unknown zone, a time out of range, an hourly job with a time, or a
    ///   lock that is not exclusive; ``LockError/unsupported(store:feature:)`` for a store without
    ///   ``StoreCapabilities/keepsNotes``.
    public init(
        _ lock: DistributedLock,
        each period: CalendarPeriod,
        at time: TimeOfDay? = nil,
        zone: String = "UTC",
        guarantee: OnceGuarantee = .atMostOnce,
        _ body: @escaping @isolated(any) @Sendable (Lease, JobPeriod) async throws -> Void
    ) throws(LockError) {
        try self.init(lock, JobTimetable(each: period, at: time, zone: zone), guarantee, body)
    }

    /// Makes a job for each hour, day, week or month, whose body takes only the lease.
    ///
    /// - Throws: As the form whose body also takes a ``JobPeriod``.
    public init(
        _ lock: DistributedLock,
        each period: CalendarPeriod,
        at time: TimeOfDay? = nil,
        zone: String = "UTC",
        guarantee: OnceGuarantee = .atMostOnce,
        _ body: @escaping @isolated(any) @Sendable (Lease) async throws -> Void
    ) throws(LockError) {
        try self.init(lock, each: period, at: time, zone: zone, guarantee: guarantee) { lease, _ in
            try await body(lease)
        }
    }

    /// Makes a job for periods of equal length. List it after its ``LockService`` in the service group.
    ///
    /// - Parameters:
    ///   - lock: The exclusive lock of the job.
    ///   - period: How long each period is, from a millisecond to five years.
    ///   - start: When one of the periods begins; 1970-01-01 00:00 UTC by default.
    ///   - guarantee: Whether failed or interrupted work is skipped (the default) or retried.
    ///   - body: The work, with the period that it counts for. It is cancelled when its lease is lost.
    /// - Throws: ``LockError/invalid(_:)`` for a period out of range, or a lock that is not exclusive;
    ///   ``LockError/unsupported(store:feature:)`` for a store without ``StoreCapabilities/keepsNotes``.
    public init(
        _ lock: DistributedLock,
        per period: Duration,
        from start: UnixTime = UnixTime(microseconds: 0),
        guarantee: OnceGuarantee = .atMostOnce,
        _ body: @escaping @isolated(any) @Sendable (Lease, JobPeriod) async throws -> Void
    ) throws(LockError) {
        try self.init(lock, JobTimetable(per: period, from: start), guarantee, body)
    }

    /// Makes a job for periods of equal length, whose body takes only the lease.
    ///
    /// - Throws: As the form whose body also takes a ``JobPeriod``.
    public init(
        _ lock: DistributedLock,
        per period: Duration,
        from start: UnixTime = UnixTime(microseconds: 0),
        guarantee: OnceGuarantee = .atMostOnce,
        _ body: @escaping @isolated(any) @Sendable (Lease) async throws -> Void
    ) throws(LockError) {
        try self.init(lock, per: period, from: start, guarantee: guarantee) { lease, _ in try await body(lease) }
    }

    private init(
        _ lock: DistributedLock,
        _ timetable: JobTimetable,
        _ guarantee: OnceGuarantee,
        _ body: @escaping JobLoop.Body
    ) throws(LockError) {
        self.lock = lock
        self.timetable = timetable
        self.body = body
        var marker = try OnceMarker(lock, timetable.schedule, guarantee)
        marker.scheduledRun = { timetable.run(at: $0) }
        self.marker = marker
    }

    /// The same job, whose runs have their first attempt at most `limit` after they are due. A later run is skipped.
    ///
    /// ```swift
    /// let invoices = try PeriodicJobService(locks.lock("invoices"), each: .month, at: TimeOfDay(hour: 3)) { _, period in
    ///     try await sendInvoices(until: period.start)
    /// }
    /// .starting(within: .seconds(6 * 3_600))
    /// ```
    ///
    /// So a deployment in the middle of the month sends no invoices. Choose a limit that outlasts a restart or an outage.
    /// A skipped run is logged as a warning, or as information if the job has never run.
    ///
    /// With ``OnceGuarantee/atLeastOnce``, a process that has seen the run due within the limit retries it beyond the
    /// limit. One that starts later does not, since a failed attempt leaves no mark.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for less than a second, within which no run is sure to start.
    public func starting(within limit: Duration) throws(LockError) -> PeriodicJobService {
        guard limit >= .seconds(1) else {
            throw .invalid("a job needs at least 1 s to start, not \(limit.shortText); allow for a restart, too")
        }
        var job = self
        job.timetable.startLimit = limit
        return job
    }

    /// Runs the job whenever it is due. Returns after graceful shutdown or cancellation, and not before, even if the
    /// ``LockService`` is closed.
    ///
    /// - Throws: A ``LockError`` of the job's lock that waiting cannot solve: `denied`, `unsupported` or `invalid`. Once
    ///   the store has accepted the ``LockService``, `denied` is first retried for five minutes. By default, an error
    ///   stops the whole service group.
    public func run() async throws {
        try await ServiceLoop(lock: lock).run {
            try await JobLoop(lock, timetable, marker, body).run()
        }
    }
}
