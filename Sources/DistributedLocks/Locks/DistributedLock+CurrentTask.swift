// The bodies of all forms in the current task are `@concurrent`. Otherwise a package without
// NonisolatedNonsendingByDefault could not call an async method of a non-Sendable object there.
extension DistributedLock {
    /// Runs `body` in the caller's own task while holding the lock.
    ///
    /// The body may use and return values that are not `Sendable`; it does not escape. A loss of the lease does not
    /// cancel it, since that would cancel the caller: call ``Lease/checkHeld()`` before each step that must not happen
    /// without the lock. If the body can run in a task of its own, prefer ``withLock(timeout:_:)``, which cancels it.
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
        _ body: @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        if options.reentrant, let lease = HeldLeases.current.covering(self) {
            return try await body(lease)
        }
        return try await ScopedHold(acquire(timeout: timeout)).runInCurrentTask(body)
    }
}
