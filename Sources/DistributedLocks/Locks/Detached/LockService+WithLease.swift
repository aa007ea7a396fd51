import Logging

extension LockService {
    /// Runs `body` under a detached lease, and leaves the lease held afterwards, for its whole time to live.
    ///
    /// The lease is renewed while the body runs, and the body is cancelled when it is lost; see
    /// ``DistributedLock/withLock(timeout:_:)``. No error and no cancellation releases the lock, and neither does
    /// ``Lease/release()`` in the body: that only stops the renewals.
    ///
    /// Calls for one lease may be nested or concurrent; their bodies do not exclude each other. A body cannot change
    /// the mode of the lease, or detach it with another time to live. The text of a lease contains its mode and token.
    /// So to change the mode, attach the lease, change it, detach it again, and use only the new text from then on.
    ///
    /// On Redis, the body starts only after a restart grace has ended.
    ///
    /// - Parameters:
    ///   - lease: The lease, from ``Lease/detach()``.
    ///   - body: Receives the lease as this process holds it, with the same fencing token.
    /// - Returns: The result of the body.
    /// - Throws: ``LockError/lost(_:_:)`` if the lease has ended before or during the body; the errors of the body;
    ///   those of ``renew(_:ttl:)`` before the body.
    public func withLease<Result: Sendable>(
        _ lease: DetachedLease,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await withLeases([lease]) { try await body($0.leases[0]) }
    }

    /// Runs `body` under several detached leases; see ``withLease(_:_:)``. The loss of one cancels it.
    public func withLeases<Result: Sendable>(
        _ leases: [DetachedLease],
        @_inheritActorContext _ body: sending @escaping @concurrent (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        let group = try await borrow(leases).handedOut()
        let result: Result
        do {
            result = try await ScopedHold(leases: group.leases, argument: group, form: .borrower).run(body)
        } catch {
            _ = try? await renewAfterWork(leases)
            throw error
        }
        for failure in try await renewAfterWork(leases) {
            configuration.logger.warning("A detached lease could not be renewed after its work: \(failure)")
        }
        return result
    }

    /// Attaches leases that stay held in the store when they end here: by a release, by closing, or by their last
    /// reference. A lease that is given twice is attached once.
    ///
    /// - Throws: As ``attach(_:)``.
    package func borrow(_ leases: [DetachedLease]) async throws -> LeaseGroup {
        var borrowed: [Lease] = []
        do {
            for lease in leases where !borrowed.contains(where: { $0.owner == lease.owner }) {
                let held = LeaseGroup(leases: borrowed)
                borrowed.append(try await held.whileHeld { try await self.attach(lease, isBorrowed: true) })
            }
            try await awaitEndOfPause(under: LeaseGroup(leases: borrowed))
            if let loss = LeaseGroup(leases: borrowed).lossError { throw loss }
        } catch {
            await LeaseGroup(leases: borrowed).release()
            throw error
        }
        return LeaseGroup(leases: borrowed)
    }

    /// Restarts the time to live of leases whose work has ended. This also finds a loss since the last renewal.
    ///
    /// - Returns: The errors of renewals that were not confirmed. Those leases count from their last renewal.
    /// - Throws: ``LockError/lost(_:_:)``.
    package func renewAfterWork(_ leases: [DetachedLease]) async throws(LockError) -> [LockError] {
        let limit = outages.limit(after: configuration.releaseTimeout)
        var (failures, loss): ([LockError], LockError?) = ([], nil)
        for lease in leases where !Task.isCancelled {
            switch await keeper.renew(renewal(of: lease, ttl: lease.ttl), limit) {
            case .confirmed: break
            case .refused: loss = loss ?? .lost(lease.name, .ended)
            case .unknown(let error): failures.append(error)
            }
        }
        if let loss { throw loss }
        return failures
    }
}
