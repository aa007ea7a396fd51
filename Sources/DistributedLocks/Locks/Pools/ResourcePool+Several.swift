// The forms of `withResource` that hold several resources of a pool at once. A request gets all of them or none, and
// holds none while it waits for another. So two such requests cannot deadlock, as nested requests can.

extension ResourcePool {
    /// Runs `body` while holding several resources: all or none. Smaller requests that come later cannot starve it.
    ///
    /// - Parameters:
    ///   - count: How many, from 1 to the number of ``resources``.
    ///   - timeout: The timeout for acquiring them; none if `nil`. Does not limit the body.
    ///   - body: Receives the resources and their leases, both in the order of the list. The loss of one cancels it.
    /// - Returns: The result of the body.
    /// - Throws: As ``withResource(timeout:_:)-(Duration?,_)``; ``LockError/invalid(_:)`` for an impossible count.
    public func withResources<Result: Sendable>(
        count: Int,
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @concurrent ([Resource], LeaseGroup) async throws -> Result
    ) async throws -> Result {
        try await hold(count, locks.service.waitLimit(timeout: timeout)).run { try await body($0, $1) }
    }

    /// Runs `body` while holding several resources, if enough are free. Returns `nil` if they are held, or needed by
    /// earlier waiters.
    public func withResourcesIfAvailable<Result: Sendable>(
        count: Int,
        @_inheritActorContext _ body: sending @escaping @isolated(any) ([Resource], LeaseGroup) async throws -> Result
    ) async throws -> Result? {
        try await holdIfAvailable(count)?.run { try await body($0, $1) }
    }

    /// Runs `body` in the caller's own task while holding several resources; see
    /// ``DistributedLock/withLockInCurrentTask(timeout:_:)``.
    public func withResourcesInCurrentTask<Result>(
        count: Int,
        timeout: Duration? = nil,
        _ body: ([Resource], LeaseGroup) async throws -> Result
    ) async throws -> Result {
        try await hold(count, locks.service.waitLimit(timeout: timeout)).runInCurrentTask { try await body($0, $1) }
    }
}
