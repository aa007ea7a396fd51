extension LockService {
    /// Acquires, on behalf of all lock types.
    ///
    /// - Parameters:
    ///   - lock: The lock.
    ///   - waitLimit: How long to wait for it.
    ///   - onQueued: Called when the request has to wait.
    ///   - turn: The request's place in a run; see ``RequestTurn``.
    ///   - isHandedOut: Whether a user gets the lease now; if not, ``Lease/handOut()`` has to be called before that.
    /// - Returns: The lease.
    /// - Throws: The errors of ``DistributedLock/acquire(timeout:onQueued:)``.
    func acquire(
        _ lock: DistributedLock,
        waitLimit: WaitLimit,
        onQueued: (@Sendable (Contention) -> Void)? = nil,
        turn: (any RequestTurn)? = nil,
        isHandedOut: Bool = true
    ) async throws -> Lease {
        try check(lock)
        try Task.checkCancellation()
        let start = keeper.clock.now
        // A yield would hold up the rest of a run.
        if turn == nil, turns.hasEnded(at: start) { await turns.pass(at: start, on: store.clock) }
        let held = HeldLeases.current
        if !held.isEmpty {
            if let error = held.blockingEnd(lock) { throw error }
            if waitLimit == .unlimited { try held.checkWait(for: lock) }
        }
        let mayDeadlock = (!held.isEmpty || !configuration.outerHolds.isEmpty) && waitLimit != .none
        let owner = newOwner(inside: held, waitLimit)
        let watch = mayDeadlock ? DeadlockWatch(lock, as: owner, holding: held) : nil
        defer { watch?.end() }
        let mayWaitForParent = mayBeEnclosed(lock.name) && waitLimit == .unlimited
        let onQueued = mayWaitForParent ? checkingEnclosure(of: lock, onQueued) : onQueued
        var request = makeRequest(lock, waitLimit: waitLimit, owner: owner, onQueued: queuedAction(watch, onQueued))
        request.beginsLater = !isHandedOut
        request.turn = turn
        let span = spans?.startAcquire(lock.name, lock.mode)
        let warning = held.isEmpty || waitLimit == .none ? nil : warnOfOwnHold(lock, request.claim, inside: held)
        defer { warning?.cancel() }
        do {
            let lease: Lease
            if lock.options.cancelsWaitOnShutdown {
                lease = try await untilShutdown { [request] in
                    try await self.obtain(request, lock: lock, start: start, watch)
                }
            } else {
                lease = try await obtain(request, lock: lock, start: start, watch)
            }
            // The lease may have been lost already; no body may begin then.
            if isHandedOut, let loss = lease.handOut() { throw loss }
            let now = lease.record.start
            turns.acquired(after: start.duration(to: now), at: now)
            keeper.metrics?.acquireEnded(.acquired, after: start.duration(to: now))
            span?.end(.acquired)
            return lease
        } catch {
            acquireEnded(AcquireOutcome(error), since: start, span, error: error)
            throw explainingShortWait(error, waitLimit)
        }
    }

    /// Acquires one of the locks that a larger request consists of. That request checks the options, and is the one
    /// that metrics and traces show. The lease is not handed out.
    func acquirePart(
        _ lock: DistributedLock,
        as owner: OwnerID,
        at place: KeptPlace? = nil,
        _ waitLimit: WaitLimit,
        _ onQueued: (@Sendable (Contention) -> Void)? = nil
    ) async throws -> Lease {
        try checkOpen()
        try Task.checkCancellation()
        var request = makeRequest(lock, waitLimit: waitLimit, owner: owner, onQueued: queuedAction(nil, onQueued))
        request.beginsLater = true
        request.place = place
        return try await obtain(request, lock: lock, start: clock.now, nil)
    }

    /// Records the end of a request in the metrics and its span.
    func acquireEnded(
        _ outcome: AcquireOutcome,
        since start: LeaseClock.Instant,
        _ span: LockSpan?,
        error: (any Error)? = nil
    ) {
        if outcome == .busy || outcome == .timedOut { keeper.storeAccepted() }
        keeper.metrics?.acquireEnded(outcome, after: start.duration(to: clock.now))
        span?.end(outcome, error: error)
    }

    /// Sends the request to the store; a request that fails is withdrawn.
    @inline(__always)
    private func obtain(
        _ request: LockRequest,
        lock: DistributedLock,
        start: LeaseClock.Instant,
        _ watch: DeadlockWatch?
    ) async throws -> Lease {
        keeper.requests.begin()
        defer { keeper.requests.end() }
        let acquisition: Acquisition
        do {
            if let watch {
                acquisition = try await watch.running { try await self.send(request) }
            } else {
                acquisition = try await send(request)
            }
            if Task.isCancelled { throw CancellationError() }
        } catch {
            await withdraw(request)
            throw explain(error, lock, request.waitLimit, since: start, watch)
        }
        if let lease = try lease(from: acquisition, request, lock, since: start, watch) {
            if let atLeast = lock.options.holdAtLeast { try await checkMinimumHold(atLeast, of: lease) }
            return lease
        }
        await withdraw(request)
        throw LockError.unreachable(store: store.label, reason: "its reply arrived after the lease had expired")
    }

    // The next two are not inlined: their variables would be part of the frame that each waiter keeps.

    /// The lease of a grant; `nil` if it has expired already. Throws if the lock is unavailable.
    @inline(never)
    private func lease(
        from acquisition: Acquisition,
        _ request: LockRequest,
        _ lock: DistributedLock,
        since start: LeaseClock.Instant,
        _ watch: DeadlockWatch?
    ) throws -> Lease? {
        switch acquisition {
        case .granted(let grant):
            let now = keeper.clock.now
            if case .until(let deadline) = grant.validity, deadline <= now { return nil }
            return adopt(grant, request: request, terms: lock.terms, at: now)
        case .unavailable(let contention):
            throw conflict(contention, lock, request.waitLimit, since: start, watch)
        }
    }

    /// The error of a failed request, as its caller sees it.
    @inline(never)
    private func explain(
        _ error: any Error,
        _ lock: DistributedLock,
        _ limit: WaitLimit,
        since start: LeaseClock.Instant,
        _ watch: DeadlockWatch?
    ) -> any Error {
        if error is CancellationError, !Task.isCancelled {
            if let contention = watch?.reason {
                return LockError.busy(lock.name, contention.observed(at: configuration.wallClock.now))
            }
            if keeper.isClosed { return LockError.closed(store: store.label) }
        }
        if case LockError.timedOut(_, _, let contention) = error {
            return conflict(contention, lock, limit, since: start, watch)
        }
        return naming(lock.name, in: error)
    }

    /// Asks the store, in a way that closing can interrupt.
    @inline(__always)
    private func send(_ request: LockRequest) async throws -> Acquisition {
        if isStoreInterruptible || request.waitLimit == .none { return try await store.acquire(request) }
        return try await request.interruption.running { [store] in try await store.acquire(request) }
    }

    /// The error of a request that was not granted within its limit.
    private func conflict(
        _ contention: Contention,
        _ lock: DistributedLock,
        _ limit: WaitLimit,
        since start: LeaseClock.Instant,
        _ watch: DeadlockWatch?
    ) -> LockError {
        var contention = contention.observed(at: configuration.wallClock.now)
        contention.heldByCaller = HeldLeases.current.haveBlocked(lock)
        contention.deadlock = watch?.found
        guard limit != .none else { return .busy(lock.name, contention) }
        return .timedOut(lock.name, after: start.duration(to: store.clock.now), contention)
    }

    /// Makes a lease of a grant, and keeps it.
    func adopt(_ grant: Grant, request: LockRequest, terms: LockTerms, at now: LeaseClock.Instant) -> Lease {
        let token = grant.token.raised(by: configuration.tokenOffset)
        let span = spans?.startHold(grant.claim, token: token)
        return keeper.adopt(grant, token: token, request: request, terms: terms, span: span, at: now)
    }

    /// Withdraws a request within one time limit, from which the time since the caller's deadline is subtracted.
    private func withdraw(_ request: LockRequest) async {
        let (now, limit) = (store.clock.now, configuration.cleanupTimeout)
        var end = now.advanced(by: limit)
        if case .until(let instant) = request.waitLimit { end = min(end, max(now, instant.advanced(by: limit))) }
        await keeper.withdraw(request.claim, ttl: request.ttl, until: end)
    }

    /// Adds the name of the lock to a store's error about a request, for example about the number of permits.
    private func naming(_ name: LockName, in error: any Error) -> any Error {
        guard case LockError.invalid(let reason) = error else { return error }
        return LockError.invalid("\"\(name)\" cannot be locked: \(reason)")
    }

    /// The owner for a request of a task that holds these leases.
    func newOwner(inside held: HeldLeases, _ limit: WaitLimit) -> OwnerID {
        let outer = held.innermost?.owner ?? configuration.outerHolds.last?.owner
        let blocksOuter = outer.map { limit == .unlimited && held.awaitingOwners.contains($0) } ?? false
        return OwnerID(from: configuration.random, inside: outer, blocksOuter: blocksOuter)
    }

    func makeRequest(
        _ lock: DistributedLock,
        waitLimit: WaitLimit,
        owner: OwnerID,
        onQueued: (@Sendable (Contention) -> Void)?
    ) -> LockRequest {
        LockRequest(
            LockClaim(name: lock.name, mode: lock.mode, owner: owner),
            by: Requester(identity: lock.terms.identity, waitingSince: configuration.wallClock.now),
            ttl: lock.terms.ttl,
            waitLimit: waitLimit,
            interruption: keeper.interruption,
            onQueued: onQueued
        )
    }

    /// The action for a request that has to wait: it begins the watch for deadlocks, and reports the dated contention.
    private func queuedAction(
        _ watch: DeadlockWatch?,
        _ onQueued: (@Sendable (Contention) -> Void)?
    ) -> (@Sendable (Contention) -> Void)? {
        guard watch != nil || onQueued != nil else { return nil }
        let wallClock = configuration.wallClock
        return { contention in
            watch?.begin()
            onQueued?(contention.observed(at: wallClock.now))
        }
    }
}

extension Contention {
    /// A store's contention as users see it.
    func observed(at time: UnixTime) -> Contention {
        var contention = self
        (contention.holders, contention.observedAt) = (holders.map(\.withOwnLabel), time)
        return contention
    }
}
