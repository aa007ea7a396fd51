extension LeaseGroup {
    /// Leaves all locks held without this process, or none; see ``Lease/detach()``.
    ///
    /// - Returns: The leases, in the order of ``leases``.
    /// - Throws: ``LockError/unsupported(store:feature:)``; the leases stay as they are. After any other error of
    ///   ``Lease/detach()`` all locks have been released.
    public func detach() async throws -> [DetachedLease] {
        for lease in leases { try lease.keeper.checkDetaching() }
        var detached: [DetachedLease] = []
        do {
            for lease in leases { detached.append(try await lease.detach()) }
            return detached
        } catch {
            await release()
            for (lease, done) in zip(leases, detached) {
                await lease.keeper.giveBack(detached: done.claim, ttl: done.ttl)
            }
            throw error
        }
    }
}
