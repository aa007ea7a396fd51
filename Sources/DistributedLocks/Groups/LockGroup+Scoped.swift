extension LockGroup {
    /// Runs `body` while holding all locks; see ``DistributedLock/withLock(timeout:_:)``.
    ///
    /// The body's task is cancelled when one of the leases is lost.
    ///
    /// - Parameters:
    ///   - timeout: The timeout for all locks together; none if `nil`. Does not limit the body.
    ///   - body: Receives the leases, with their fencing tokens.
    /// - Returns: The result of the body.
    /// - Throws: The errors of ``acquire(timeout:onQueued:)``; the errors of the body; ``LockError/lost(_:_:)`` if a
    ///   lease was lost and the body returned anyway, or threw `CancellationError` for that reason.
    public func withLock<Result: Sendable>(
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        let (covering, rest) = covered()
        return try await hold(rest.acquire(timeout: timeout), besides: covering).run(body)
    }

    /// Runs `body` while holding all locks, which it waits for until an instant; see ``withLock(timeout:_:)``.
    ///
    /// - Parameters:
    ///   - deadline: The deadline of the wait, on the clock of the service (``LockService/clock``). Does not limit the
    ///     body.
    ///   - body: Receives the leases, with their fencing tokens.
    /// - Returns: The result of the body.
    /// - Throws: As ``withLock(timeout:_:)``.
    public func withLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        let (covering, rest) = covered()
        return try await hold(rest.acquire(until: deadline), besides: covering).run(body)
    }

    /// Runs `body` while holding all locks, if all of them are free.
    ///
    /// - Parameter body: Receives the leases, with their fencing tokens.
    /// - Returns: The result of the body; `nil` if another client holds one of the locks or waits for it.
    /// - Throws: As ``withLock(timeout:_:)``.
    public func withLockIfAvailable<Result: Sendable>(
        @_inheritActorContext _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result? {
        let (covering, rest) = covered()
        guard let leases = try await rest.tryAcquire() else { return nil }
        return try await hold(leases, besides: covering).run(body)
    }

    /// Runs `body` in the caller's own task while holding all locks; see
    /// ``DistributedLock/withLockInCurrentTask(timeout:_:)``.
    ///
    /// - Parameters:
    ///   - timeout: The timeout for all locks together; none if `nil`. Does not limit the body.
    ///   - body: Receives the leases, with their fencing tokens.
    /// - Returns: The result of the body.
    /// - Throws: The errors of ``acquire(timeout:onQueued:)``; the errors of the body; ``LockError/lost(_:_:)`` if a
    ///   lease was lost and the body returned anyway.
    public func withLockInCurrentTask<Result>(
        timeout: Duration? = nil,
        _ body: (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        let (covering, rest) = covered()
        return try await hold(rest.acquire(timeout: timeout), besides: covering).runInCurrentTask(body)
    }

    /// The leases of the present task that cover re-entrant locks of this group, and the locks that have to be
    /// acquired.
    private func covered() -> ([Lease], LockGroup) {
        var covering: [Lease] = []
        var rest: [DistributedLock] = []
        for lock in locks {
            if lock.options.reentrant, let lease = HeldLeases.current.covering(lock) {
                covering.append(lease)
            } else {
                rest.append(lock)
            }
        }
        return (covering, LockGroup(inOrder: rest))
    }

    /// Holds new leases for a body that also relies on those of an outer one.
    private func hold(_ new: LeaseGroup, besides covering: [Lease]) -> ScopedHold<LeaseGroup> {
        guard !covering.isEmpty else { return ScopedHold(leases: new.leases, argument: new) }
        let all = covering + new.leases
        let sorted = locks.compactMap { lock in
            all.first { $0.name == lock.name && $0.keeper === lock.service.keeper }
        }
        return ScopedHold(leases: new.leases, argument: LeaseGroup(leases: sorted), covering: covering)
    }
}
