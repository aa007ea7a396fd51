// swift-format-ignore: NoLeadingUnderscores
/// The former signatures of the scoped forms, with an `@isolated(any)` body. Calls never choose them. They remain for
/// programs that repeat one in a protocol of their own, and conform our types to it.
///
/// They are in a protocol extension so that they rank below the types' own methods: both can satisfy a requirement.
public protocol _FormerBodySignatures {}

extension DistributedLock: _FormerBodySignatures {}

extension _FormerBodySignatures where Self == DistributedLock {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLock<Result: Sendable>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withLock(timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLock<Result: Sendable>(
        sequence: UInt64,
        policy: SequencePolicy,
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withLock(sequence: sequence, policy: policy, timeout: timeout, body)
    }
}

extension ReadWriteLock: _FormerBodySignatures {}

extension _FormerBodySignatures where Self == ReadWriteLock {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withReadLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withReadLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withWriteLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withWriteLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withReadLock<Result: Sendable>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withReadLock(timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withWriteLock<Result: Sendable>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withWriteLock(timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withReadLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withReadLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withWriteLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withWriteLock(until: deadline, body)
    }
}

extension DistributedSemaphore: _FormerBodySignatures {}

extension _FormerBodySignatures where Self == DistributedSemaphore {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withPermit<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withPermit(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withPermit<Result: Sendable>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withPermit(timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withPermit<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withPermit(until: deadline, body)
    }
}

extension LockGroup: _FormerBodySignatures {}

extension _FormerBodySignatures where Self == LockGroup {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        try await withLock(until: deadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLock<Result: Sendable>(
        sequence: UInt64,
        of name: String,
        policy: SequencePolicy,
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        try await withLock(sequence: sequence, of: name, policy: policy, timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLock<Result: Sendable>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        try await withLock(timeout: timeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        try await withLock(until: deadline, body)
    }
}

extension LockService: _FormerBodySignatures {}

extension _FormerBodySignatures where Self == LockService {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLock<Result: Sendable>(
        _ name: String,
        timeout: Duration?,
        options: LockOptions,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withLock(name, timeout: timeout, options: options, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLock<Result: Sendable>(
        _ name: String,
        timeout: Duration?,
        options: LockOptions,
        _ body: sending @escaping @isolated(any) () async throws -> Result
    ) async throws -> Result {
        try await withLock(name, timeout: timeout, options: options, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLease<Result: Sendable>(
        _ lease: DetachedLease,
        _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result {
        try await withLease(lease, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withLeases<Result: Sendable>(
        _ leases: [DetachedLease],
        _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        try await withLeases(leases, body)
    }
}
