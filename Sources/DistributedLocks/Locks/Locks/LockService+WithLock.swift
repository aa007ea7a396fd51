extension LockService {
    /// Runs `body` while holding the exclusive lock of a name: short for ``lock(_:options:)-(String,_)`` and
    /// ``DistributedLock/withLock(timeout:_:)``.
    public func withLock<Result: Sendable>(
        _ name: String,
        timeout: Duration? = nil,
        options: LockOptions = LockOptions(),
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await lock(name, options: options).withLock(timeout: timeout, body)
    }

    /// Runs a body that needs no lease while holding the exclusive lock of a name; see
    /// ``DistributedLock/withLock(timeout:_:)``.
    public func withLock<Result: Sendable>(
        _ name: String,
        timeout: Duration? = nil,
        options: LockOptions = LockOptions(),
        @_inheritActorContext _ body: sending @escaping @concurrent () async throws -> Result
    ) async throws -> Result {
        try await lock(name, options: options).withLock(timeout: timeout) { _ in try await body() }
    }
}
