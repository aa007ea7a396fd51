extension PoolLocks {
    /// Waits for resources. Until ``LeaseGroup/handOut()`` a release frees them at once, without regard to
    /// ``LockOptions/holdAtLeast``. A call that fails leaves no claim in the store.
    ///
    /// - Parameters:
    ///   - count: How many; all or none.
    ///   - limit: How long to wait.
    ///   - onQueued: Called when the request has to wait, and again when it becomes the first waiter.
    ///   - beforeWaiting: Called with the leases so far, before the request waits while it holds new ones.
    /// - Returns: The leases of the resources in the order of the list, then those of their entries.
    /// - Throws: As ``DistributedLock/acquire(timeout:onQueued:)``, with the name of the pool.
    package func acquire(
        count: Int = 1,
        _ limit: WaitLimit,
        onQueued: (@Sendable (Contention) -> Void)? = nil,
        beforeWaiting: (@Sendable (LeaseGroup) async -> Void)? = nil
    ) async throws -> LeaseGroup {
        try Self.check(count: count, of: list.count)
        let lock = service.lock(name, options: options)
        try service.check(lock)
        guard service.keeper.capabilities.modes.contains(.shared) else {
            throw LockError.unsupported(store: service.store.label, feature: "resource pools, which need shared locks")
        }
        let start = service.clock.now
        let span = service.spans?.startAcquire(name, .shared)
        let place = KeptPlace()
        let resourcePlace = KeptPlace()
        var standIn: PendingLease?
        while true {
            let ticket = service.newOwner(inside: .current)
            let watch = DeadlockWatch(lock, as: ticket, list: list, holding: .current)
            defer { watch?.end() }
            let request = PoolRequest(
                pool: self,
                count: count,
                limit: limit,
                ticket: ticket,
                place: place,
                resourcePlace: resourcePlace,
                standIn: standIn.take(),
                beforeWaiting: beforeWaiting
            ) {
                watch?.begin()
                onQueued?($0.observed(at: service.configuration.wallClock.now))
            }
            do {
                guard let leases = try await run(request, watch) else { continue }
                service.acquireEnded(.acquired, since: start, span)
                return leases
            } catch let step as PoolRequest.StepBack {
                standIn = step.standIn
            } catch {
                if let unused = request.standIn { await PendingLease.withdraw([unused]) }
                let error = await aboutPool(error, limit, since: start, watch)
                service.acquireEnded(AcquireOutcome(error), since: start, span, error: error)
                throw error
            }
        }
    }

    private func run(_ request: PoolRequest, _ watch: DeadlockWatch?) async throws -> LeaseGroup? {
        let watched: @Sendable () async throws -> LeaseGroup? = {
            guard let watch else { return try await request.run() }
            return try await watch.running { try await request.run() }
        }
        return try await options.cancelsWaitOnShutdown ? service.untilShutdown(watched) : watched()
    }

    /// Turns a conflict about one of the locks into one about the pool, with all its holders.
    private func aboutPool(
        _ error: any Error,
        _ limit: WaitLimit,
        since start: LeaseClock.Instant,
        _ watch: DeadlockWatch?
    ) async -> any Error {
        let wallClock = service.configuration.wallClock
        if error is CancellationError, !Task.isCancelled, let reason = watch?.reason {
            return LockError.busy(name, reason.observed(at: wallClock.now))
        }
        guard (error as? LockError)?.isConflict == true else { return error }
        let (waited, deadlock) = (start.duration(to: service.clock.now), watch?.found)
        let holders = (try? await service.store.status(of: name))?.asPool(queue: nil).holders.map(\.holder) ?? []
        var contention = Contention(holders: holders, observedAt: wallClock.now)
        contention.deadlock = deadlock
        switch error {
        case LockError.busy(name, let own): contention.ahead = own.ahead
        case LockError.timedOut(queueName, _, let own) where !goesNext:
            contention.ahead = own.asPoolQueue(on: service.capabilities).ahead
        default: break
        }
        if let grace = await restartGrace(in: error) { contention.holders.append(grace) }
        return limit == .none ? LockError.busy(name, contention) : .timedOut(name, after: waited, contention)
    }

    /// A request that has tried no lock has not met the grace, so the store is asked too.
    private func restartGrace(in conflict: any Error) async -> Holder? {
        if let met = (conflict as? LockError)?.restartGrace { return met }
        guard let remaining = try? await service.store.withRestartGrace?.remainingGrace(of: name) else { return nil }
        return remaining > .zero ? .restartGrace(endingIn: remaining) : nil
    }
}
