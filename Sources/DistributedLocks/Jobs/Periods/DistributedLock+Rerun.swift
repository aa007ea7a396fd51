extension DistributedLock {
    /// Runs `body` for a past or the present period of a job, whether or not that period has had a run.
    ///
    /// ```swift
    /// try await locks.lock("invoices").rerun(each: .day, zone: "Europe/Berlin", period: "2027-01-07") { _, period in
    ///     try await sendInvoices(until: period.end)
    /// }
    /// ```
    ///
    /// The body runs under the job's lock, as with ``once(each:zone:guarantee:timeout:_:)-3e33j``, and the attempt is in
    /// the history. It becomes the job's last run, unless a later period has one. It never uses up another period.
    ///
    /// - Parameters:
    ///   - length: The job's period of the calendar.
    ///   - zone: The job's time zone.
    ///   - period: A date or a time in the period, such as `2027-01-07` or `2027-01-07T03:00`. It is in the job's zone,
    ///     unless it ends with `Z` or an offset. With `nil`, the run of the present period is repeated.
    ///   - guarantee: The job's guarantee.
    ///   - timeout: How long to wait while another client holds the lock; no timeout by default.
    ///   - body: Receives the lease and the period.
    /// - Returns: The result of the body.
    /// - Throws: As `once(each:)`, and also `busy` and `timedOut`. ``LockError/invalid(_:)`` for a period in the future,
    ///   and without `period` if the present one has had no run.
    public func rerun<Value: Sendable>(
        each length: CalendarPeriod,
        zone: String = "UTC",
        period: String?,
        guarantee: OnceGuarantee = .atMostOnce,
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease, JobPeriod) async throws -> Value
    ) async throws -> Value {
        try await rerun(OnceSchedule(each: length, zone: zone), period, guarantee, timeout) { lease, due in
            try await body(lease, due.requirePeriod())
        }
    }

    /// The same for a job whose periods have a fixed length. Their zone is UTC. A date means the period that begins on
    /// that day, and else the one around it.
    public func rerun<Value: Sendable>(
        per length: Duration,
        from start: UnixTime = UnixTime(microseconds: 0),
        period: String?,
        guarantee: OnceGuarantee = .atMostOnce,
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease, JobPeriod) async throws -> Value
    ) async throws -> Value {
        try await rerun(OnceSchedule(every: length, from: start), period, guarantee, timeout) { lease, due in
            try await body(lease, due.requirePeriod())
        }
    }

    /// Runs `body` for a named slot, whether or not it has had a run; otherwise as ``once(in:guarantee:timeout:_:)``.
    public func rerun<Value: Sendable>(
        in slot: String,
        guarantee: OnceGuarantee = .atMostOnce,
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Value
    ) async throws -> Value {
        try await rerun(OnceSchedule(named: slot), nil, guarantee, timeout) { lease, _ in try await body(lease) }
    }

    private func rerun<Value: Sendable>(
        _ schedule: OnceSchedule,
        _ period: String?,
        _ guarantee: OnceGuarantee,
        _ timeout: Duration?,
        _ body: sending @escaping @concurrent (Lease, OnceMarker.DueRun) async throws -> Value
    ) async throws -> Value {
        let marker = try OnceMarker(self, schedule, guarantee, rerun: schedule.rerun(of: period))
        guard case .due(let due, let lease) = try await awaitTurn(marker, timeout: timeout) else {
            throw LockError.invalid("a rerun is never skipped")
        }
        return try await run(due, marker, under: lease, body: body)
    }
}
