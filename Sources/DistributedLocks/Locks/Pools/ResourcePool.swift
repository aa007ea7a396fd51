import Synchronization

/// Named resources, such as GPUs or test devices, of which each holder gets one for itself.
///
/// ```swift
/// try await locks.pool("gpu", of: [0, 1, 2, 3]).withResource { gpu, lease in
///     try await train(on: gpu)
/// }
/// ```
///
/// Waiters are served in order, and a later one may take what no earlier one can use. Clients may have different
/// lists: no two holders ever have the same resource. See docs/guides/pools.md.
///
/// A pool costs more than a ``DistributedSemaphore``: taking a free resource needs three acquires, and a status that
/// lists all holders.
public struct ResourcePool<Resource: LosslessStringConvertible & Sendable>: Sendable {
    /// The resources that this client can use. Clients identify them by their `description`.
    public let resources: [Resource]
    private(set) var locks: PoolLocks

    fileprivate init(_ resources: [Resource], _ locks: PoolLocks) {
        (self.resources, self.locks) = (resources, locks)
    }

    /// The name of the pool.
    public var name: LockName { locks.name }

    /// The same pool with another choice among free resources. The default is ``ResourcePick/first``.
    public func picking(_ pick: ResourcePick) -> Self {
        var pool = self
        pool.locks.pick = pick
        return pool
    }

    /// Runs `body` while holding one resource; see ``DistributedLock/withLock(timeout:_:)``.
    ///
    /// - Parameters:
    ///   - timeout: The timeout for acquiring a resource; none if `nil`. Does not limit the body.
    ///   - body: Receives the resource and its lease, whose fencing token increases with each holder of that resource.
    /// - Returns: The result of the body.
    /// - Throws: As ``DistributedLock/withLock(timeout:_:)``.
    public func withResource<Result: Sendable>(
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @concurrent (Resource, Lease) async throws -> Result
    ) async throws -> Result {
        try await hold(1, locks.service.waitLimit(timeout: timeout)).run { try await body($0[0], $1.leases[0]) }
    }

    /// Runs `body` while holding one resource, which it waits for until a deadline; see
    /// ``withResource(timeout:_:)-(Duration?,_)``.
    public func withResource<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @concurrent (Resource, Lease) async throws -> Result
    ) async throws -> Result {
        try await withResource(timeout: deadline - .now, body)
    }

    /// Runs `body` while holding one resource, if one is free.
    ///
    /// - Parameter body: Receives the resource and its lease.
    /// - Returns: The result of the body; `nil` if all resources are held, or needed by earlier waiters.
    /// - Throws: As ``withResource(timeout:_:)-(Duration?,_)``.
    public func withResourceIfAvailable<Result: Sendable>(
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Resource, Lease) async throws -> Result
    ) async throws -> Result? {
        try await holdIfAvailable(1)?.run { try await body($0[0], $1.leases[0]) }
    }

    /// Runs `body` in the caller's own task while holding one resource; see
    /// ``DistributedLock/withLockInCurrentTask(timeout:_:)``.
    public func withResourceInCurrentTask<Result>(
        timeout: Duration? = nil,
        _ body: (Resource, Lease) async throws -> Result
    ) async throws -> Result {
        try await hold(1, locks.service.waitLimit(timeout: timeout)).runInCurrentTask {
            try await body($0[0], $1.leases[0])
        }
    }

    /// Acquires resources, and prepares the argument of a body. The body sees one lease for each resource, which also
    /// counts as lost if the resource's entry under the pool's name is lost.
    func hold(_ count: Int, _ limit: WaitLimit) async throws -> ScopedHold<([Resource], LeaseGroup)> {
        let asked = locks.service.clock.now
        let all = try await locks.acquire(count: count, limit).handedOut()
        let held = HeldResource.all(in: all)
        let leases = held.map { [service = locks.service] resource in
            let isOffered = Atomic(false)
            return resource.lease.depending(on: resource.entry, asked: asked) {
                // The body has called `onContention`. Only an offer makes waiters queue for the resource.
                if !isOffered.exchange(true, ordering: .relaxed) { service.offer(resource) }
            }
        }
        return ScopedHold(
            leases: all.leases,
            argument: (resources(named: held.map(\.name)), LeaseGroup(leases: leases)),
            form: .pool
        )
    }

    func holdIfAvailable(_ count: Int) async throws -> ScopedHold<([Resource], LeaseGroup)>? {
        do {
            return try await hold(count, .none)
        } catch LockError.busy {
            return nil
        }
    }

    func resources(named names: [String]) -> [Resource] {
        names.compactMap { locks.listIndex[ResourceName($0.utf8)].map { resources[$0] } }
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
        var locks = try PoolLocks(self, LockName(name), resources: resources.map(\.description), options: options)
        locks.awaitsTicketRemoval = true
        return ResourcePool(resources, locks)
    }
}
