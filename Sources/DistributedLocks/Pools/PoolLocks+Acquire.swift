extension PoolLocks {
    /// Waits for resources. Until ``LeaseGroup/handOut()`` a release frees them at once, without regard to
    /// ``LockOptions/holdAtLeast``. A call that fails leaves no claim in the store; an overdue one removes them in
    /// the background.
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
        try service.check(service.lock(name, options: options))
        guard service.keeper.capabilities.modes.contains(.shared) else {
            throw LockError.unsupported(store: service.store.label, feature: "resource pools, which need shared locks")
        }
        let start = service.clock.now
        let span = service.spans?.startAcquire(name, .shared)
        let evidence = PoolEvidence()
        do {
            let leases = try await service.keepingDeadline(of: limit) {
                try await obtain(count, limit, since: start, evidence, onQueued: onQueued, beforeWaiting: beforeWaiting)
            }
            guard let leases else {
                throw evidence.error(of: name, after: start.duration(to: service.clock.now)) ?? service.unansweredWait
            }
            service.acquireEnded(.acquired, since: start, span)
            return leases
        } catch {
            service.acquireEnded(AcquireOutcome(error), since: start, span, error: error)
            throw service.explainingShortWait(error, limit)
        }
    }

    /// Queues with one ticket after the other, until one is served.
    private func obtain(
        _ count: Int,
        _ limit: WaitLimit,
        since start: LeaseClock.Instant,
        _ evidence: PoolEvidence,
        onQueued: (@Sendable (Contention) -> Void)?,
        beforeWaiting: (@Sendable (LeaseGroup) async -> Void)?
    ) async throws -> LeaseGroup {
        let lock = service.lock(name, options: options)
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
                evidence: evidence,
                beforeWaiting: beforeWaiting
            ) {
                watch?.begin()
                let contention = $0.observed(at: service.configuration.wallClock.now)
                evidence.wasQueued(contention)
                onQueued?(contention)
            }
            do {
                if let leases = try await run(request, watch) { return leases }
            } catch let step as PoolRequest.StepBack {
                standIn = step.standIn
            } catch {
                if let unused = request.standIn { await PendingLease.withdraw([unused]) }
                throw await aboutPool(error, limit, since: start, watch, evidence)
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
        _ watch: DeadlockWatch?,
        _ evidence: PoolEvidence
    ) async -> any Error {
        let wallClock = service.configuration.wallClock
        if error is CancellationError, !Task.isCancelled, let reason = watch?.reason {
            return LockError.busy(name, reason.observed(at: wallClock.now))
        }
        guard (error as? LockError)?.isConflict == true else { return error }
        let (waited, deadlock) = (start.duration(to: service.clock.now), watch?.found)
        let holders = (try? await service.store.status(of: name))?.asPool(queue: nil).holders.map(\.holder) ?? []
        var contention = Contention(holders: holders.map(HoldMark.decode), observedAt: wallClock.now)
        contention.deadlock = deadlock
        switch error {
        case LockError.busy(name, let own): contention.ahead = own.ahead
        case LockError.timedOut(queueName, _, let own) where !goesNext:
            contention.ahead = own.asPoolQueue(on: service.capabilities).ahead
        default: break
        }
        if let grace = await restartGrace(in: error) { contention.holders.append(grace) }
        if contention.holders.isEmpty, evidence.isUnanswered(error) { return service.unansweredWait }
        return limit == .none ? LockError.busy(name, contention) : .timedOut(name, after: waited, contention)
    }

    /// A request that has tried no lock has not met the grace, so the store is asked too.
    private func restartGrace(in conflict: any Error) async -> Holder? {
        if let met = (conflict as? LockError)?.restartGrace { return met }
        guard let remaining = try? await service.store.withRestartGrace?.remainingGrace(of: name) else { return nil }
        return remaining > .zero ? .restartGrace(endingIn: remaining) : nil
    }
}
