extension DistributedLock {
    /// Runs `body` in the caller's own task and on its actor, while holding the lock.
    ///
    /// The body may use and return values that are not `Sendable`; it does not escape. A loss of the lease does not
    /// cancel it, since that would cancel the caller: call ``Lease/checkHeld()`` before each step that must not happen
    /// without the lock. If the body can run in a task of its own, prefer ``withLock(timeout:_:)``, which cancels it.
    ///
    /// Without `NonisolatedNonsendingByDefault`, an async function leaves the caller's actor. To pass it a captured
    /// value that is not `Sendable`, write the body as `{ @concurrent lease in … }`.
    ///
    /// - Warning: Remove that `@concurrent` when you enable `NonisolatedNonsendingByDefault`. The body would leave the
    ///   caller's actor with its values, and the compiler does not report that data race.
    ///
    /// The lock is released when the body returns or throws; the release is awaited, for at most
    /// ``LockConfiguration/releaseTimeout``.
    ///
    /// - Parameters:
    ///   - timeout: The timeout for acquiring the lock; none if `nil`. Does not limit the body.
    ///   - body: Receives the lease, with its fencing token.
    /// - Returns: The result of the body.
    /// - Throws: The errors of ``acquire(timeout:onQueued:)``; the errors of the body; ``LockError/lost(_:_:)`` if the
    ///   lease was lost and the body returned anyway.
    public func withLockInCurrentTask<Result>(
        timeout: Duration? = nil,
        _ body: (Lease) async throws -> Result
    ) async throws -> Result {
        if options.reentrant, let lease = HeldLeases.current.join(self) {
            return try await ScopedHold(covering: lease).runInCurrentTask(body)
        }
        return try await ScopedHold(acquire(timeout: timeout)).runInCurrentTask(body)
    }
}
