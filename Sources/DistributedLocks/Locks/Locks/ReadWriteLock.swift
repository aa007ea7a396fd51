/// The two locks of one name: any number hold ``read`` at the same time, or one holds ``write``.
///
/// If the store is fair, the lock is fair: readers that come after a waiting writer wait for it, and the writer waits
/// for the readers before it, so neither side starves. Consecutive readers are granted together.
///
/// Holders can change their mode: see ``Lease/downgrade()`` and ``Lease/tryUpgrade()``. The lock is never free during
/// that change, so data read under it stays valid.
public struct ReadWriteLock: Sendable {
    /// The read lock, shared with other readers.
    public let read: DistributedLock
    /// The write lock, exclusive.
    public let write: DistributedLock

    /// The name that is locked.
    public var name: LockName { read.name }

    /// Runs `body` while holding the read lock; see ``DistributedLock/withLock(timeout:_:)``.
    public func withReadLock<Result: Sendable>(
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await read.withLock(timeout: timeout, body)
    }

    /// Runs `body` while holding the write lock; see ``DistributedLock/withLock(timeout:_:)``.
    public func withWriteLock<Result: Sendable>(
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await write.withLock(timeout: timeout, body)
    }

    /// Runs `body` while holding the read lock, which it waits for until an instant; see
    /// ``DistributedLock/withLock(timeout:_:)``.
    public func withReadLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await read.withLock(until: deadline, body)
    }

    /// Runs `body` while holding the read lock, if it is free; see ``DistributedLock/withLockIfAvailable(_:)``.
    public func withReadLockIfAvailable<Result: Sendable>(
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result? {
        try await read.withLockIfAvailable(body)
    }

    /// Runs `body` while holding the write lock, which it waits for until an instant; see
    /// ``DistributedLock/withLock(timeout:_:)``.
    public func withWriteLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await write.withLock(until: deadline, body)
    }

    /// Runs `body` while holding the write lock, if it is free; see ``DistributedLock/withLockIfAvailable(_:)``.
    public func withWriteLockIfAvailable<Result: Sendable>(
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result? {
        try await write.withLockIfAvailable(body)
    }

    /// Runs `body` in the caller's own task while holding the read lock; see
    /// ``DistributedLock/withLockInCurrentTask(timeout:_:)``.
    public func withReadLockInCurrentTask<Result>(
        timeout: Duration? = nil,
        _ body: (Lease) async throws -> Result
    ) async throws -> Result {
        try await read.withLockInCurrentTask(timeout: timeout, body)
    }

    /// Runs `body` in the caller's own task while holding the write lock; see
    /// ``DistributedLock/withLockInCurrentTask(timeout:_:)``.
    public func withWriteLockInCurrentTask<Result>(
        timeout: Duration? = nil,
        _ body: (Lease) async throws -> Result
    ) async throws -> Result {
        try await write.withLockInCurrentTask(timeout: timeout, body)
    }
}
