/// A semaphore: at most ``permits`` holders at a time, each with a lease of its own.
///
/// A holder that crashes blocks only its permit, for as long as it would block a lock. While permits are held, a
/// request with another number of permits throws ``LockError/invalid(_:)``.
///
/// Each permit has a fencing token, but a resource cannot reject the lower ones, since the holders work at the same
/// time. Use a ``ResourcePool`` if you need fencing.
public struct DistributedSemaphore: Sendable {
    /// One permit, as a lock: acquire it, try it, or run a body under it. Timeouts, cancellation and groups work as
    /// for any lock.
    public let permit: DistributedLock
    /// The number of permits. All users of the name must agree on it.
    public let permits: Int

    /// The name of the semaphore.
    public var name: LockName { permit.name }

    /// Runs `body` while holding one permit; see ``DistributedLock/withLock(timeout:_:)``.
    public func withPermit<Result: Sendable>(
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await permit.withLock(timeout: timeout, body)
    }

    /// Runs `body` while holding one permit, which it waits for until an instant; see
    /// ``DistributedLock/withLock(timeout:_:)``.
    public func withPermit<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await permit.withLock(until: deadline, body)
    }

    /// Runs `body` while holding one permit, if one is free; see ``DistributedLock/withLockIfAvailable(_:)``.
    public func withPermitIfAvailable<Result: Sendable>(
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result? {
        try await permit.withLockIfAvailable(body)
    }

    /// Runs `body` in the caller's own task while holding one permit; see
    /// ``DistributedLock/withLockInCurrentTask(timeout:_:)``.
    public func withPermitInCurrentTask<Result>(
        timeout: Duration? = nil,
        _ body: (Lease) async throws -> Result
    ) async throws -> Result {
        try await permit.withLockInCurrentTask(timeout: timeout, body)
    }
}
