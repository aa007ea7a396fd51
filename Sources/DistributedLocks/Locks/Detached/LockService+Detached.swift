extension LockService {
    /// Throws at once the error that ``Lease/detach()`` would throw later.
    package func checkDetaching() throws(LockError) { try keeper.checkDetaching() }

    /// Renews a detached lease: its time to live restarts.
    ///
    /// During an outage it retries for the store's `connect-wait`, 30 s by default.
    ///
    /// - Parameters:
    ///   - lease: The lease, from ``Lease/detach()``.
    ///   - ttl: The new time to live; that of the lease if `nil`.
    /// - Throws: ``LockError/lost(_:_:)`` if the store no longer holds the lease. Another ``LockError`` if the outcome
    ///   is not known: retry.
    public func renew(_ lease: DetachedLease, ttl: Duration? = nil) async throws {
        let ttl = ttl ?? lease.ttl
        try checkOpen()
        try checkDetaching()
        try check(ttl: ttl)
        switch await keeper.renew(renewal(of: lease, ttl: ttl), outages.requestLimit) {
        case .confirmed: return
        case .refused: throw LockError.lost(lease.name, .ended)
        case .unknown(let error): throw Task.isCancelled ? CancellationError() : error
        }
    }

    func renewal(of lease: DetachedLease, ttl: Duration) -> RenewalRequest {
        var request = RenewalRequest(claim: lease.claim, ttl: ttl)
        if lease.claim.mode == .exclusive {
            request.writerToken = lease.fencingToken.lowered(by: configuration.tokenOffset)
        }
        return request
    }

    /// Releases a detached lease.
    ///
    /// During an outage it retries for up to ``LockConfiguration/releaseTimeout``.
    ///
    /// - Throws: ``LockError/lost(_:_:)`` if the store no longer held the lease: the work under it may have run beside
    ///   another holder. Another ``LockError`` if the outcome is not known.
    public func release(_ lease: DetachedLease) async throws {
        try await release(lease, outages.limit(after: configuration.releaseTimeout))
    }

    /// Releases a detached lease unless it has ended already: for cleanup steps.
    ///
    /// - Returns: Whether the lease was still held.
    /// - Throws: ``LockError`` if the outcome is not known.
    @discardableResult
    public func releaseIfHeld(_ lease: DetachedLease) async throws -> Bool {
        do {
            try await release(lease)
            return true
        } catch LockError.lost {
            return false
        }
    }

    /// The same as ``release(_:)``, with another limit.
    ///
    /// If a reply is lost, and the retry finds the lease gone, that is a success: the first attempt may have released
    /// it. If the first attempt could not even connect, a lease that is gone has expired, and so was lost.
    package func release(_ lease: DetachedLease, _ limit: WaitLimit) async throws {
        try checkDetaching()
        try await outages.retrying(lease.name, limit) { mayBeReleased in
            guard try await store.release(lease.claim) == .removed || mayBeReleased else {
                throw LockError.lost(lease.name, .ended)
            }
        }
        await facets?.saveRemoval(of: .detachedLease(ttl: lease.ttl), beside: lease.name)
    }

    /// The remaining time to live of a detached lease. Retries like ``renew(_:ttl:)``.
    ///
    /// - Throws: ``LockError/lost(_:_:)`` if the store no longer holds the lease; another ``LockError``.
    public func remainingTime(of lease: DetachedLease) async throws -> Duration {
        try checkDetaching()
        let status = try await outages.retrying(lease.name, outages.requestLimit) { _ in
            try await store.status(of: lease.name)
        }
        guard let holder = status.holders.first(where: { $0.owner == lease.owner }) else {
            throw LockError.lost(lease.name, .ended)
        }
        return holder.remaining ?? .zero
    }

    /// Attaches a detached lease to this process, which renews it and notices its loss, until the lease is released or
    /// detached again.
    ///
    /// Only one process may attach a lease: two would both believe that they hold the lock. On Redis, this call waits
    /// for the end of a restart grace.
    ///
    /// - Returns: The lease, with the same fencing token.
    /// - Throws: As ``renew(_:ttl:)``.
    public func attach(_ lease: DetachedLease) async throws -> Lease {
        if capabilities.restartGrace != nil {
            // Borrowed while it waits for the grace, so that a cancellation does not release the lock.
            try await borrow([lease]).release()
        }
        let attached = try await attach(lease, isBorrowed: false)
        if let loss = attached.handOut() { throw loss }
        return attached
    }

    /// Attaches a lease without handing it out.
    func attach(_ lease: DetachedLease, isBorrowed: Bool) async throws -> Lease {
        try checkOpen()
        try checkDetaching()
        try check(ttl: lease.ttl)
        var request = renewal(of: lease, ttl: lease.ttl)
        request.isBorrowed = isBorrowed
        let token = lease.fencingToken.lowered(by: configuration.tokenOffset)
        let grant = try await outages.retrying(lease.name, outages.requestLimit) { _ in
            try await store.attach(request, token: token)
        }
        guard let grant else { throw LockError.lost(lease.name, .ended) }
        var adopted = LockRequest(claim: lease.claim, holder: configuration.holder, ttl: lease.ttl, waitLimit: .none)
        (adopted.isAttached, adopted.isBorrowed) = (true, isBorrowed)
        return adopt(grant, request: adopted, terms: keeper.terms(for: LockOptions(ttl: lease.ttl)), at: clock.now)
    }
}
