extension PoolLocks {
    /// Waits for a resource. Until ``LeaseGroup/handOut()`` a release frees it at once, without regard to
    /// ``LockOptions/holdAtLeast``. A call that fails leaves no claim in the store.
    ///
    /// - Parameters:
    ///   - limit: How long to wait.
    ///   - onQueued: Called when the request has to wait, and again when it becomes the first waiter.
    ///   - beforeWaiting: Called with the leases so far, each time before the request waits while it holds some.
    /// - Returns: The resource; release its leases.
    /// - Throws: As ``DistributedLock/acquire(timeout:onQueued:)``, with the name of the pool.
    package func acquire(
        _ limit: WaitLimit,
        onQueued: (@Sendable (Contention) -> Void)? = nil,
        beforeWaiting: (@Sendable (LeaseGroup) async -> Void)? = nil
    ) async throws -> Hold {
        try service.check(locks[0])
        guard service.keeper.capabilities.modes.contains(.shared) else {
            throw LockError.unsupported(store: service.store.label, feature: "resource pools, which need shared locks")
        }
        let request = PoolRequest(pool: self, limit: limit, onQueued: onQueued, beforeWaiting: beforeWaiting)
        let start = service.clock.now
        let span = service.spans?.startAcquire(name, .shared)
        do {
            let hold = try await request.run()
            service.acquireEnded(.acquired, since: start, span)
            return hold
        } catch {
            let error = await aboutPool(error, limit, since: start)
            service.acquireEnded(AcquireOutcome(error), since: start, span, error: error)
            throw error
        }
    }

    /// Turns a conflict about one of the locks into one about the pool, with all its holders.
    private func aboutPool(_ error: any Error, _ limit: WaitLimit, since start: LeaseClock.Instant) async -> any Error {
        guard (error as? LockError)?.isConflict == true else { return error }
        let waited = start.duration(to: service.clock.now)
        let holders = (try? await service.store.status(of: name))?.asPool(queue: nil).holders.map(\.holder) ?? []
        let contention = Contention(holders: holders, observedAt: service.configuration.wallClock.now)
        return limit == .none ? LockError.busy(name, contention) : .timedOut(name, after: waited, contention)
    }
}
