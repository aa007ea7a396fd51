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
        @_inheritActorContext _ body: sending @escaping @concurrent (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        try await hold { try await $0.acquire(timeout: timeout) }.run(body)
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
        @_inheritActorContext _ body: sending @escaping @concurrent (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        try await hold { try await $0.acquire(until: deadline) }.run(body)
    }

    /// Runs `body` while holding all locks, if all of them are free.
    ///
    /// - Parameter body: Receives the leases, with their fencing tokens.
    /// - Returns: The result of the body; `nil` if another client holds one of the locks or waits for it.
    /// - Throws: As ``withLock(timeout:_:)``.
    public func withLockIfAvailable<Result: Sendable>(
        @_inheritActorContext _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result? {
        let hold: ScopedHold<LeaseGroup>
        do {
            hold = try await self.hold { try await $0.acquire(timeout: .zero) }
        } catch LockError.busy {
            return nil
        }
        return try await hold.run(body)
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
        try await hold { try await $0.acquire(timeout: timeout) }.runInCurrentTask(body)
    }

    /// Joins the leases of the present task that cover re-entrant locks of this group, and acquires the other locks.
    private func hold(acquiring acquire: (LockGroup) async throws -> LeaseGroup) async throws -> ScopedHold<LeaseGroup>
    {
        var covering: [Lease] = []
        var rest: [DistributedLock] = []
        for lock in locks {
            if lock.options.reentrant, let lease = HeldLeases.current.join(lock) {
                covering.append(lease)
            } else {
                rest.append(lock)
            }
        }
        do {
            return hold(try await acquire(LockGroup(inOrder: rest)), besides: covering)
        } catch {
            _ = await LeaseGroup(leases: covering).endBody()
            throw error
        }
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
