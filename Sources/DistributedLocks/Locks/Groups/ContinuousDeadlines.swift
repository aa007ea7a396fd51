// The forms that wait until an instant of `ContinuousClock`. A deadline that has passed means not to wait.

extension DistributedLock {
    /// Waits for the lock until a deadline, and holds it; see ``acquire(timeout:onQueued:)``.
    public func acquire(
        until deadline: ContinuousClock.Instant,
        onQueued: (@Sendable (Contention) -> Void)? = nil
    ) async throws -> Lease {
        try await acquire(timeout: deadline - .now, onQueued: onQueued)
    }

    /// Runs `body` while holding the lock, with a deadline for the wait; see ``DistributedLock/withLock(timeout:_:)``.
    public func withLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await withLock(timeout: deadline - .now, body)
    }
}

extension ReadWriteLock {
    /// Runs `body` while holding the read lock, with a deadline for the wait; see
    /// ``DistributedLock/withLock(timeout:_:)``.
    public func withReadLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await withReadLock(timeout: deadline - .now, body)
    }

    /// Runs `body` while holding the write lock, with a deadline for the wait; see
    /// ``DistributedLock/withLock(timeout:_:)``.
    public func withWriteLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await withWriteLock(timeout: deadline - .now, body)
    }
}

extension DistributedSemaphore {
    /// Runs `body` while holding one permit, with a deadline for the wait; see
    /// ``DistributedLock/withLock(timeout:_:)``.
    public func withPermit<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await withPermit(timeout: deadline - .now, body)
    }
}

extension LockGroup {
    /// Waits for all locks until a deadline, and holds them together; see ``acquire(timeout:onQueued:)``.
    public func acquire(
        until deadline: ContinuousClock.Instant,
        onQueued: (@Sendable (LockName, Contention) -> Void)? = nil
    ) async throws -> LeaseGroup {
        try await acquire(timeout: deadline - .now, onQueued: onQueued)
    }

    /// Runs `body` while holding all locks, with a deadline for the wait; see ``withLock(timeout:_:)``.
    public func withLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @concurrent (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        try await withLock(timeout: deadline - .now, body)
    }
}
