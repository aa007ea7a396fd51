// The entry point for acquiring resources of a pool. A `PoolRequest` makes one attempt, with one *ticket* (a claim on
// the pool's queue lock). This file adds what spans all attempts: the deadline, metrics, a new ticket after a lost one,
// and the final error. A conflict always names the pool, and never one of the locks that it consists of.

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

    /// Runs one ``PoolRequest`` after the other, each with a new ticket, until one gets the resources or fails.
    private func obtain(
        _ count: Int,
        _ limit: WaitLimit,
        since start: LeaseClock.Instant,
        _ evidence: PoolEvidence,
        onQueued: (@Sendable (Contention) -> Void)?,
        beforeWaiting: (@Sendable (LeaseGroup) async -> Void)?
    ) async throws -> LeaseGroup {
        let lock = service.lock(name, options: options)
        // The queue positions outlast each ticket, so that a waiter does not lose its turn in an outage.
        let place = KeptPlace()
        let resourcePlace = KeptPlace()
        var standIn: PendingLease?
        while true {
            let ticket = service.newOwner(inside: .current, limit)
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
                // The request lets an earlier waiter pass. The stand-in holds its position until the next ticket is
                // queued.
                standIn = step.standIn
            } catch {
                if let unused = request.standIn { await PendingLease.withdraw([unused]) }
                throw await poolError(error, limit, since: start, watch, evidence)
            }
        }
    }

    /// Runs one request, which the deadlock watch or a graceful shutdown may cancel.
    private func run(_ request: PoolRequest, _ watch: DeadlockWatch?) async throws -> LeaseGroup? {
        let watched: @Sendable () async throws -> LeaseGroup? = {
            guard let watch else { return try await request.run() }
            return try await watch.running { try await request.run() }
        }
        return try await options.cancelsWaitOnShutdown ? service.untilShutdown(watched) : watched()
    }

    /// Turns a conflict on one of the pool's locks into a conflict on the pool, with all its holders. Most other errors
    /// pass unchanged.
    private func poolError(
        _ error: any Error,
        _ limit: WaitLimit,
        since start: LeaseClock.Instant,
        _ watch: DeadlockWatch?,
        _ evidence: PoolEvidence
    ) async -> any Error {
        let wallClock = service.configuration.wallClock
        // The deadlock watch has cancelled the request, in order to break a deadlock.
        if error is CancellationError, !Task.isCancelled, let reason = watch?.reason {
            return LockError.busy(name, reason.observed(at: wallClock.now))
        }
        guard (error as? LockError)?.isConflict == true else { return error }
        // A request that has tried no lock has not met a pause. The holders that it saw may be those of a snapshot.
        if let pause = try? await service.facets?.pause(of: name) {
            return pause.error(store: service.store.label)
        }
        let (waited, deadlock) = (start.duration(to: service.clock.now), watch?.found)
        let holders = (try? await readHolders()) ?? []
        var contention = Contention(holders: holders, observedAt: wallClock.now)
        contention.deadlock = deadlock
        switch error {
        case LockError.busy(name, let own): contention.ahead = own.ahead
        case LockError.timedOut(queueName, _, let own) where !goesNext:
            contention.ahead = own.asPoolQueue(on: service.capabilities).ahead
        default: break
        }
        if contention.holders.isEmpty, evidence.isUnanswered(error) { return service.unansweredWait }
        return limit == .none ? LockError.busy(name, contention) : .timedOut(name, after: waited, contention)
    }
}
