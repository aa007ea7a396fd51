/// Named resources, such as GPUs or test devices, of which each holder gets one for itself.
///
/// ```swift
/// try await locks.pool("gpu", of: [0, 1, 2, 3]).withResource { gpu, lease in
///     try await train(on: gpu)
/// }
/// ```
///
/// Waiters are served in order, each by the first resource of its list that becomes free. Clients may have different
/// lists: no two holders ever have the same resource. See <doc:ResourcePools>.
public struct ResourcePool<Resource: LosslessStringConvertible & Sendable>: Sendable {
    /// The resources that this client can use. Clients identify them by their `description`.
    public let resources: [Resource]
    private let locks: PoolLocks

    fileprivate init(_ resources: [Resource], _ locks: PoolLocks) {
        (self.resources, self.locks) = (resources, locks)
    }

    /// The name of the pool.
    public var name: LockName { locks.name }

    /// Runs `body` while holding one resource; see ``DistributedLock/withLock(timeout:_:)``.
    ///
    /// - Parameters:
    ///   - timeout: The timeout for acquiring a resource; none if `nil`. Does not limit the body.
    ///   - body: Receives the resource and its lease, whose fencing token increases with each holder of that resource.
    /// - Returns: The result of the body.
    /// - Throws: As ``DistributedLock/withLock(timeout:_:)``.
    public func withResource<Result: Sendable>(
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Resource, Lease) async throws -> Result
    ) async throws -> Result {
        try await hold(locks.service.waitLimit(timeout: timeout)).run { try await body($0, $1) }
    }

    /// Runs `body` while holding one resource, which it waits for until a deadline; see
    /// ``withResource(timeout:_:)``.
    public func withResource<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Resource, Lease) async throws -> Result
    ) async throws -> Result {
        try await withResource(timeout: deadline - .now, body)
    }

    /// Runs `body` while holding one resource, if one is free.
    ///
    /// - Parameter body: Receives the resource and its lease.
    /// - Returns: The result of the body; `nil` if all resources are held, or needed by earlier waiters.
    /// - Throws: As ``withResource(timeout:_:)``.
    public func withResourceIfAvailable<Result: Sendable>(
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Resource, Lease) async throws -> Result
    ) async throws -> Result? {
        let scope: ScopedHold<(Resource, Lease)>
        do {
            scope = try await hold(.none)
        } catch LockError.busy {
            return nil
        }
        return try await scope.run { try await body($0, $1) }
    }

    /// Runs `body` in the caller's own task while holding one resource; see
    /// ``DistributedLock/withLockInCurrentTask(timeout:_:)``.
    public func withResourceInCurrentTask<Result>(
        timeout: Duration? = nil,
        _ body: (Resource, Lease) async throws -> Result
    ) async throws -> Result {
        try await hold(locks.service.waitLimit(timeout: timeout)).runInCurrentTask { try await body($0, $1) }
    }

    private func hold(_ limit: WaitLimit) async throws -> ScopedHold<(Resource, Lease)> {
        let hold = try await locks.acquire(limit)
        return ScopedHold(
            leases: try await hold.leases.handedOut().leases,
            argument: (resources[hold.index], hold.lease.depending(on: hold.entry))
        )
    }
}

extension LockService {
    /// A pool of resources, of which each holder gets one for itself.
    ///
    /// - Parameters:
    ///   - name: The name of the pool.
    ///   - resources: 1 to 4,096 different resources. The description of each has 1 to 128 bytes, no comma, no control
    ///     character, and no leading or trailing whitespace.
    ///   - options: How a resource is held. A pool is not re-entrant: a nested call acquires another resource.
    /// - Returns: The pool.
    /// - Throws: ``LockError/invalid(_:)`` for a bad name, list or option.
    public func pool<Resource>(
        _ name: String,
        of resources: some Sequence<Resource>,
        options: LockOptions = LockOptions()
    ) throws(LockError) -> ResourcePool<Resource> {
        // One more than allowed, so that an endless sequence is an error, too.
        let resources = Array(resources.prefix(PoolLocks.mostResources + 1))
        let locks = try PoolLocks(self, LockName(name), resources: resources.map(\.description), options: options)
        return ResourcePool(resources, locks)
    }
}
