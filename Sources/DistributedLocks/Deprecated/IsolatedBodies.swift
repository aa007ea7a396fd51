// The former signatures, with an `@isolated(any)` body. Calls never choose them. They remain for programs that repeat
// one in a protocol of their own, and conform these types to it.
//
// The compiler cannot overload by the isolation of a body alone, so each also has a generic error type.

extension DistributedLock {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLock<Result: Sendable, Failure: Error>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLock(timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLock<Result: Sendable, Failure: Error>(
        until deadline: LeaseClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLock<Result: Sendable, Failure: Error>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLock<Result: Sendable, Failure: Error>(
        sequence: UInt64,
        policy: SequencePolicy,
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLock(sequence: sequence, policy: policy, timeout: timeout, body)
    }
}

extension ReadWriteLock {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withReadLock<Result: Sendable, Failure: Error>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withReadLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withWriteLock<Result: Sendable, Failure: Error>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withWriteLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withReadLock<Result: Sendable, Failure: Error>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withReadLock(timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withWriteLock<Result: Sendable, Failure: Error>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withWriteLock(timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withReadLock<Result: Sendable, Failure: Error>(
        until deadline: LeaseClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withReadLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withWriteLock<Result: Sendable, Failure: Error>(
        until deadline: LeaseClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withWriteLock(until: deadline, body)
    }
}

extension DistributedSemaphore {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withPermit<Result: Sendable, Failure: Error>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withPermit(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withPermit<Result: Sendable, Failure: Error>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withPermit(timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withPermit<Result: Sendable, Failure: Error>(
        until deadline: LeaseClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withPermit(until: deadline, body)
    }
}

extension LockGroup {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLock<Result: Sendable, Failure: Error>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (LeaseGroup) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLock<Result: Sendable, Failure: Error>(
        sequence: UInt64,
        of name: String,
        policy: SequencePolicy,
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (LeaseGroup) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLock(sequence: sequence, of: name, policy: policy, timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLock<Result: Sendable, Failure: Error>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (LeaseGroup) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLock(timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLock<Result: Sendable, Failure: Error>(
        until deadline: LeaseClock.Instant,
        _ body: sending @escaping @isolated(any) (LeaseGroup) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLock(until: deadline, body)
    }
}

extension LockService {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLock<Result: Sendable, Failure: Error>(
        _ name: String,
        timeout: Duration?,
        options: LockOptions,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLock(name, timeout: timeout, options: options, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLock<Result: Sendable, Failure: Error>(
        _ name: String,
        timeout: Duration?,
        options: LockOptions,
        _ body: sending @escaping @isolated(any) () async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLock(name, timeout: timeout, options: options, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLease<Result: Sendable, Failure: Error>(
        _ lease: DetachedLease,
        _ body: sending @escaping @isolated(any) (Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLease(lease, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withLeases<Result: Sendable, Failure: Error>(
        _ leases: [DetachedLease],
        _ body: sending @escaping @isolated(any) (LeaseGroup) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withLeases(leases, body)
    }
}

extension ResourcePool {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withResource<Result: Sendable, Failure: Error>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Resource, Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withResource(timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withResource<Result: Sendable, Failure: Error>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (Resource, Lease) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withResource(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload @_documentation(visibility: internal)
    public func withResources<Result: Sendable, Failure: Error>(
        count: Int,
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) ([Resource], LeaseGroup) async throws(Failure) -> Result
    ) async throws -> Result {
        try await withResources(count: count, timeout: timeout, body)
    }
}
