/// One lock: a name in a store, in one mode. Cheap to make, free to copy; nothing happens until it is acquired.
///
/// The scoped forms ``withLock(timeout:_:)`` and ``withLockIfAvailable(_:)`` release in every case and cancel the body
/// when the lease is lost; prefer them to ``acquire(timeout:onQueued:)``.
public struct DistributedLock: Sendable {
    let service: LockService
    /// The name that is locked.
    public let name: LockName
    /// How it is locked.
    public let mode: LockMode
    let terms: LockTerms

    var options: LockOptions { terms.options }

    init(service: LockService, name: LockName, mode: LockMode, options: LockOptions) {
        self.service = service
        self.name = name
        self.mode = mode
        terms = service.keeper.terms(for: options)
    }

    /// Waits for the lock, fairly where the store can, and holds it.
    ///
    /// A cancelled or timed-out call leaves no claim in the store.
    ///
    /// A wait without a timeout fails if it can never end: with ``LockError/invalid(_:)`` if a body asks for its own
    /// lock, and with ``LockError/busy(_:_:)`` in a certain ``Contention/deadlock``.
    ///
    /// - Parameters:
    ///   - timeout: The timeout; none if `nil`. Zero means not to wait.
    ///   - onQueued: Called once, on any thread, if the call has to wait in the store's queue, with the holders.
    /// - Returns: The lease; release it.
    /// - Throws: ``LockError/timedOut(_:after:_:)`` (``LockError/busy(_:_:)`` if the timeout is zero), another
    ///   ``LockError``, or `CancellationError` at once when the task is cancelled.
    public func acquire(
        timeout: Duration? = nil,
        onQueued: (@Sendable (Contention) -> Void)? = nil
    ) async throws -> Lease {
        try await service.acquire(self, waitLimit: service.waitLimit(timeout: timeout), onQueued: onQueued)
    }

    /// Waits for the lock until an instant, fairly where the store can, and holds it.
    ///
    /// - Parameters:
    ///   - deadline: The deadline of the wait, on the clock of the service (``LockService/clock``); an instant that has
    ///     passed means not to wait at all.
    ///   - onQueued: As for ``acquire(timeout:onQueued:)``.
    /// - Returns: The lease; release it.
    /// - Throws: As ``acquire(timeout:onQueued:)``.
    public func acquire(
        until deadline: LeaseClock.Instant,
        onQueued: (@Sendable (Contention) -> Void)? = nil
    ) async throws -> Lease {
        try await service.acquire(self, waitLimit: service.waitLimit(until: deadline), onQueued: onQueued)
    }

    /// Acquires the lock if it is free.
    ///
    /// - Returns: The lease; `nil` if another client holds the lock or waits for it.
    /// - Throws: ``LockError`` (never `busy`), or `CancellationError`.
    public func tryAcquire() async throws -> Lease? {
        do {
            return try await service.acquire(self, waitLimit: .none)
        } catch LockError.busy {
            return nil
        }
    }

    /// Runs `body` while holding the lock.
    ///
    /// The body's task is cancelled when the lease is lost: before the store can give the lock to another holder, or as
    /// soon as the store reports the loss. The lock is released when the body returns or throws, also when the caller
    /// is cancelled; the release is awaited, for at most ``LockConfiguration/releaseTimeout``.
    ///
    /// - Parameters:
    ///   - timeout: The timeout for acquiring the lock; none if `nil`. Does not limit the body.
    ///   - body: Receives the lease, with its fencing token.
    /// - Returns: The result of the body.
    /// - Throws: The errors of ``acquire(timeout:onQueued:)``; the errors of the body; ``LockError/lost(_:_:)`` if the
    ///   lease was lost and the body returned anyway, or threw `CancellationError` for that reason.
    public func withLock<Result: Sendable>(
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        if options.reentrant, let lease = HeldLeases.current.join(self) {
            return try await ScopedHold(covering: lease).run(body)
        }
        let lease = try await service.acquire(self, waitLimit: service.waitLimit(timeout: timeout))
        return try await ScopedHold(lease).run(body)
    }

    /// Runs `body` while holding the lock, which it waits for until an instant; see ``withLock(timeout:_:)``.
    ///
    /// - Parameters:
    ///   - deadline: The deadline of the wait, on the clock of the service (``LockService/clock``). Does not limit the
    ///     body.
    ///   - body: Receives the lease, with its fencing token.
    /// - Returns: The result of the body.
    /// - Throws: As ``withLock(timeout:_:)``.
    public func withLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        if options.reentrant, let lease = HeldLeases.current.join(self) {
            return try await ScopedHold(covering: lease).run(body)
        }
        return try await ScopedHold(acquire(until: deadline)).run(body)
    }

    /// Runs `body` while holding the lock, if it is free.
    ///
    /// - Parameter body: Receives the lease, with its fencing token.
    /// - Returns: The result of the body; `nil` if another client holds the lock or waits for it.
    /// - Throws: As ``withLock(timeout:_:)``.
    public func withLockIfAvailable<Result: Sendable>(
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result? {
        if options.reentrant, let lease = HeldLeases.current.join(self) {
            return try await ScopedHold(covering: lease).run(body)
        }
        guard let lease = try await tryAcquire() else { return nil }
        return try await ScopedHold(lease).run(body)
    }
}
