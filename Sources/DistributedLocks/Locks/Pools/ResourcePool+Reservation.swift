// Reservations: resources of a pool that stay held on the server after this process has ended, as between the steps of
// a pipeline. They are acquired as usual, and their leases are then detached. Each resource has two leases, its own
// lock and its entry under the pool's name, which have to be renewed and released together.

extension ResourcePool {
    /// Resources that are held without a process.
    public struct Reservation: Sendable {
        /// The resources, in the order of the list.
        public let resources: [Resource]
        /// Two leases for each resource; renew and release all of them. The first ones belong to ``resources``, in
        /// that order, and have their fencing tokens.
        public let leases: [DetachedLease]
    }

    /// Waits for resources, and leaves them held without this process; see ``Lease/detach(ttl:)``.
    ///
    /// - Parameters:
    ///   - count: How many; all or none.
    ///   - ttl: How long they stay held without a renewal.
    ///   - timeout: The timeout for acquiring them; none if `nil`.
    /// - Returns: The resources and their leases, for ``LockService/withLeases(_:_:)``.
    /// - Throws: ``LockError/unsupported(store:feature:)`` if locks of this store end with their process or session;
    ///   the errors of ``withResources(count:timeout:_:)-(_,Duration?,_)``.
    public func reserve(count: Int = 1, ttl: Duration, timeout: Duration? = nil) async throws -> Reservation {
        try locks.service.keeper.checkDetaching(ttl: ttl)
        let leases = try await locks.acquire(count: count, locks.service.waitLimit(timeout: timeout)).detach(ttl: ttl)
        return Reservation(resources: resources(named: HeldResource.all(in: leases).map(\.name)), leases: leases)
    }
}
