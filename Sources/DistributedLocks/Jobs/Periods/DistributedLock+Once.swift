extension DistributedLock {
    /// The default timeout of `once` for a period: one lease and 5 s, so that a due job outlasts a holder that has died.
    ///
    /// It only stands for that time, which depends on the store and the lock. Do not calculate with it, or pass it to
    /// any other call.
    public static let oneLease = Duration.nanoseconds(-1_000_000_000_000_000_007)

    /// Runs `body` once in each period, over all machines. A call in a period that had its run does nothing.
    ///
    /// ```swift
    /// let result = try await locks.lock("nightly").once(per: .seconds(86_400)) { lease in
    ///     try await runNightlyJob()
    /// }
    /// ```
    ///
    /// Call it on every machine, as often as is convenient; no process has to run between two periods. The store keeps
    /// the last runs beside the name of the lock, and only its clock decides which period it is. A call shortly before
    /// a period, by up to 1 % of its length and at most 30 s, counts for that period, and waits for it without the lock.
    /// If the clock is set back, no body runs until the next period that had no run.
    ///
    /// The body runs like that of ``withLock(timeout:_:)``: it is cancelled when the lease is lost, and the lock is
    /// released in every case. The lock is never re-entrant here: a task that holds it already gets
    /// ``LockError/invalid(_:)``. The body can neither release nor downgrade it, since the run is recorded under it.
    ///
    /// Each attempt is written to the lock's ``LockService/history(of:resource:)-(String,_)``, beside the body. That
    /// delays the return by at most a second, and a failure is only logged.
    ///
    /// If the store is unreachable after the body, the write of its end is retried while the lease lasts. At-most-once
    /// work that has ended under a valid lease then returns its result, with a warning, and other clients see its run
    /// as interrupted. A store that says that the lock is gone still causes a loss.
    ///
    /// - Parameters:
    ///   - period: How long each period is, from a millisecond to five years. It may be changed: a new period had its
    ///     run if the last run lies in it and the store still remembers that run, which it does for two periods and at
    ///     least a week.
    ///   - start: When one of the periods begins; 1970-01-01 00:00 UTC by default, so that days begin at midnight UTC.
    ///   - guarantee: Whether interrupted work is skipped (the default) or retried.
    ///   - timeout: How long to wait while another client holds the lock; one lease and 5 s by default, no timeout if
    ///     `nil`. It limits neither the wait for the period nor the body.
    ///   - body: Receives the lease, with its fencing token.
    /// - Returns: Whether the body ran, with its result. If not, the run that the period has, or the client that holds
    ///   the lock. A skip for a run that has failed (``OnceRun/hasFailed``) is also logged, once.
    /// - Throws: The errors of ``withLock(timeout:_:)``, except `busy` and `timedOut`. ``OnceMarkError`` if the work
    ///   was done and may be repeated. ``LockError/invalid(_:)`` for a lock that is not exclusive.
    ///   ``LockError/unsupported(store:feature:)`` for a store without ``StoreCapabilities/keepsNotes``.
    ///   ``LockError/storeFailed(store:reason:)`` if the body must not run twice, and the last run cannot be read or
    ///   lies more than a day ahead of the store's clock; see ``forgetRuns(timeout:)``.
    @discardableResult
    public func once<Value: Sendable>(
        per period: Duration,
        from start: UnixTime = UnixTime(microseconds: 0),
        guarantee: OnceGuarantee = .atMostOnce,
        timeout: Duration? = DistributedLock.oneLease,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Value
    ) async throws -> OnceResult<Value> {
        try await once(OnceSchedule(every: period, from: start), guarantee, timeout: timeout) { lease, _ in
            try await body(lease)
        }
    }

    /// Runs `body` once in each period, and tells it that period; otherwise as the form whose body takes only the lease.
    ///
    /// ```swift
    /// try await locks.lock("rollup").once(per: .seconds(900)) { lease, period in
    ///     try await rollUp(until: period.start)
    /// }
    /// ```
    @discardableResult
    public func once<Value: Sendable>(
        per period: Duration,
        from start: UnixTime = UnixTime(microseconds: 0),
        guarantee: OnceGuarantee = .atMostOnce,
        timeout: Duration? = DistributedLock.oneLease,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease, JobPeriod) async throws -> Value
    ) async throws -> OnceResult<Value> {
        try await once(OnceSchedule(every: period, from: start), guarantee, timeout: timeout) { lease, due in
            try await body(lease, due.requirePeriod())
        }
    }

    /// Runs `body` once in each hour, day, week or month of a time zone, over all machines; see
    /// ``once(per:from:guarantee:timeout:_:)-5kf6a``.
    ///
    /// ```swift
    /// try await locks.lock("report").once(each: .month, zone: "Europe/Berlin") { lease in … }
    /// ```
    ///
    /// The store's clock decides which period it is. A call up to 30 s before a period waits for that period. In UTC,
    /// hours and days are the same periods as those of `once(per:)`, so machines may use either form.
    ///
    /// - Parameters:
    ///   - period: The period of the calendar.
    ///   - zone: A name in the system's time zone database, which each call reads.
    ///   - guarantee: As for `once(per:)`.
    ///   - timeout: As for `once(per:)`.
    ///   - body: Receives the lease, with its fencing token.
    /// - Returns: As for `once(per:)`.
    /// - Throws: As for `once(per:)`; ``LockError/invalid(_:)`` for an unknown zone.
    @discardableResult
    public func once<Value: Sendable>(
        each period: CalendarPeriod,
        zone: String = "UTC",
        guarantee: OnceGuarantee = .atMostOnce,
        timeout: Duration? = DistributedLock.oneLease,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Value
    ) async throws -> OnceResult<Value> {
        try await once(OnceSchedule(each: period, zone: zone), guarantee, timeout: timeout) { lease, _ in
            try await body(lease)
        }
    }

    /// Runs `body` once in each hour, day, week or month, and tells it that period; otherwise as the form whose body
    /// takes only the lease.
    ///
    /// ```swift
    /// try await locks.lock("invoices").once(each: .month, zone: "Europe/Berlin") { lease, period in
    ///     try await sendInvoices(until: period.start)
    /// }
    /// ```
    @discardableResult
    public func once<Value: Sendable>(
        each period: CalendarPeriod,
        zone: String = "UTC",
        guarantee: OnceGuarantee = .atMostOnce,
        timeout: Duration? = DistributedLock.oneLease,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease, JobPeriod) async throws -> Value
    ) async throws -> OnceResult<Value> {
        try await once(OnceSchedule(each: period, zone: zone), guarantee, timeout: timeout) { lease, due in
            try await body(lease, due.requirePeriod())
        }
    }

    /// Runs `body` once in a slot that the caller names, over all machines; see
    /// ``once(per:from:guarantee:timeout:_:)-5kf6a``.
    ///
    /// ```swift
    /// try await locks.lock("invoices").once(in: "2026-11") { lease in … }
    /// ```
    ///
    /// **It returns only if the work has succeeded**, here or elsewhere. So it waits for a run that is under way.
    ///
    /// The lock remembers the name of each slot, byte by byte, for at least two years, however many follow it.
    ///
    /// - Parameters:
    ///   - slot: One line of up to 256 bytes.
    ///   - guarantee: As for `once(per:)`.
    ///   - timeout: How long to wait for the lock, and for a run that is under way; no timeout by default.
    ///   - body: Receives the lease, with its fencing token.
    /// - Returns: The result of the body, or the successful run that the slot has; never ``OnceResult/busy(_:)``.
    /// - Throws: As for `once(per:)`, and also `busy` and `timedOut`. ``JobFailedError`` if the work runs at most once,
    ///   and its run has failed; see ``rerun(in:guarantee:timeout:_:)``.
    @discardableResult
    public func once<Value: Sendable>(
        in slot: String,
        guarantee: OnceGuarantee = .atMostOnce,
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Value
    ) async throws -> OnceResult<Value> {
        try await once(OnceSchedule(named: slot), guarantee, timeout: timeout) { lease, _ in try await body(lease) }
    }

    private func once<Value: Sendable>(
        _ schedule: OnceSchedule,
        _ guarantee: OnceGuarantee,
        timeout: Duration?,
        _ body: sending @escaping @concurrent (Lease, OnceMarker.DueRun) async throws -> Value
    ) async throws -> OnceResult<Value> {
        let marker = try OnceMarker(self, schedule, guarantee)
        let turn: JobTurn
        do {
            turn = try await awaitTurn(marker, timeout: timeout == Self.oneLease ? marker.defaultTimeout : timeout)
        } catch LockError.busy(_, let contention) where !marker.reportsOnlySuccess {
            return .busy(contention)
        } catch LockError.timedOut(_, _, let contention) where !marker.reportsOnlySuccess {
            return .busy(contention)
        }
        switch turn {
        case .done(let run): return .alreadyDone(run)
        case .due(let due, let lease): return .ran(try await run(due, marker, under: lease, body: body))
        }
    }
}

extension OnceMarker.DueRun {
    func requirePeriod() throws(LockError) -> JobPeriod {
        guard let period else { throw .invalid("a named slot has no period") }
        return period
    }
}
