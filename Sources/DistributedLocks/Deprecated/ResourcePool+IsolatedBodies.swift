// swift-format-ignore-file: NoLeadingUnderscores

/// Stands for `Duration` in the former signatures of a pool.
public protocol _FormerTimeout: Sendable {
    /// The value itself.
    var _formerTimeout: Duration { get }
}

extension Duration: _FormerTimeout {
    /// The value itself.
    public var _formerTimeout: Duration { self }
}

/// Stands for `ContinuousClock.Instant` in the former signatures of a pool.
public protocol _FormerDeadline: Sendable {
    /// The value itself.
    var _formerDeadline: ContinuousClock.Instant { get }
}

extension ContinuousClock.Instant: _FormerDeadline {
    /// The value itself.
    public var _formerDeadline: ContinuousClock.Instant { self }
}

// An extension of `_FormerBodySignatures` cannot be constrained to a generic type, and an unconstrained one loses to a
// program's own protocol extension. So these are methods of the pool. A generic parameter ranks them below today's.
extension ResourcePool {
    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withResource<Result: Sendable>(
        timeout: (some _FormerTimeout)?,
        _ body: sending @escaping @isolated(any) (Resource, Lease) async throws -> Result
    ) async throws -> Result {
        try await withResource(timeout: timeout?._formerTimeout, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withResource<Result: Sendable>(
        until deadline: some _FormerDeadline,
        _ body: sending @escaping @isolated(any) (Resource, Lease) async throws -> Result
    ) async throws -> Result {
        try await withResource(until: deadline._formerDeadline, body)
    }

    /// The former signature.
    @available(*, deprecated, message: "declare the body @concurrent instead of @isolated(any)")
    @_disfavoredOverload
    public func withResources<Result: Sendable>(
        count: Int,
        timeout: (some _FormerTimeout)?,
        _ body: sending @escaping @isolated(any) ([Resource], LeaseGroup) async throws -> Result
    ) async throws -> Result {
        try await withResources(count: count, timeout: timeout?._formerTimeout, body)
    }
}
