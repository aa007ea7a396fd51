extension LockGroup {
    /// Waits for all locks, and holds them together.
    ///
    /// Locks that are held already are renewed while the others are awaited. A call that fails or is cancelled leaves
    /// no claim in any store.
    ///
    /// - Parameters:
    ///   - timeout: The timeout for all locks together; none if `nil`. Zero means not to wait.
    ///   - onQueued: Called for each lock that the call has to wait for in the store's queue, on any thread, with the
    ///     holders.
    /// - Returns: The leases; release them.
    /// - Throws: As ``DistributedLock/acquire(timeout:onQueued:)``, with the name of the lock that was not granted;
    ///   also ``LockError/lost(_:_:)`` if a lock was lost while another one was awaited.
    public func acquire(
        timeout: Duration? = nil,
        onQueued: (@Sendable (LockName, Contention) -> Void)? = nil
    ) async throws -> LeaseGroup {
        try await acquire(limits: locks.map { $0.service.waitLimit(timeout: timeout) }, onQueued: onQueued).handedOut()
    }

    /// Waits for all locks until an instant, and holds them together; see ``acquire(timeout:onQueued:)``.
    ///
    /// - Parameters:
    ///   - deadline: The deadline of the wait, on the clock of the service (``LockService/clock``).
    ///   - onQueued: As for ``acquire(timeout:onQueued:)``.
    /// - Returns: The leases; release them.
    /// - Throws: As ``acquire(timeout:onQueued:)``.
    public func acquire(
        until deadline: LeaseClock.Instant,
        onQueued: (@Sendable (LockName, Contention) -> Void)? = nil
    ) async throws -> LeaseGroup {
        try await acquire(limits: locks.map { $0.service.waitLimit(until: deadline) }, onQueued: onQueued).handedOut()
    }

    /// Acquires the locks if all of them are free.
    ///
    /// - Returns: The leases; `nil` if another client holds one of the locks or waits for it.
    /// - Throws: ``LockError`` (never `busy`), or `CancellationError`.
    public func tryAcquire() async throws -> LeaseGroup? {
        do {
            return try await acquire(timeout: .zero)
        } catch LockError.busy {
            return nil
        }
    }
}

extension LockGroup {
    /// Waits for all locks, for a caller whose work begins later or not at all. Until ``LeaseGroup/handOut()`` a
    /// release frees the locks at once, without regard to ``LockOptions/holdAtLeast``.
    ///
    /// - Parameters:
    ///   - timeout: As for ``acquire(timeout:onQueued:)``.
    ///   - onQueued: As for ``acquire(timeout:onQueued:)``.
    ///   - beforeWaiting: Called with the leases so far, each time before another lock is awaited.
    /// - Returns: The leases; release them.
    /// - Throws: As ``acquire(timeout:onQueued:)``.
    package func acquireForLater(
        timeout: Duration?,
        onQueued: (@Sendable (LockName, Contention) -> Void)? = nil,
        beforeWaiting: (@Sendable (LeaseGroup) async -> Void)? = nil
    ) async throws -> LeaseGroup {
        if locks.count == 1 { return try await acquireOnlyLock(timeout: timeout, onQueued: onQueued) }
        let limits = locks.map { $0.service.waitLimit(timeout: timeout) }
        return try await acquire(limits: limits, onQueued: onQueued, beforeWaiting: beforeWaiting)
    }

    /// The same for a group of one lock, which has no others that could be lost during its wait, or have to be released
    /// after an error. Only such a request can be part of a run; see ``RequestTurn``.
    package func acquireOnlyLock(
        timeout: Duration?,
        turn: (any RequestTurn)? = nil,
        onQueued: (@Sendable (LockName, Contention) -> Void)?
    ) async throws -> LeaseGroup {
        let lock = locks[0]
        let lease = try await lock.service.acquire(
            lock,
            waitLimit: lock.service.waitLimit(timeout: timeout),
            onQueued: Self.naming(lock.name, in: onQueued),
            turn: turn,
            isHandedOut: false
        )
        guard let loss = lease.lossError else { return LeaseGroup(leases: [lease]) }
        await lease.release()
        throw loss
    }

    private static func naming(
        _ name: LockName,
        in onQueued: (@Sendable (LockName, Contention) -> Void)?
    ) -> (@Sendable (Contention) -> Void)? {
        guard let onQueued else { return nil }
        return { contention in onQueued(name, contention) }
    }

    private func acquire(
        limits: [WaitLimit],
        onQueued: (@Sendable (LockName, Contention) -> Void)?,
        beforeWaiting: (@Sendable (LeaseGroup) async -> Void)? = nil
    ) async throws -> LeaseGroup {
        var leases: [Lease] = []
        var watch = GroupLossWatch()
        defer { watch.end() }
        do {
            // Callers that do not wait take one lock after the other. If each first took all it could get, all could
            // fail although the locks are free. In the common order, the caller that gets the last contended lock gets
            // the others, too.
            if locks.count > 1, limits.contains(where: { $0 != .none }) { leases = try await takeFreeInTime(limits) }
            for (lock, limit) in zip(locks, limits).dropFirst(leases.count) {
                if !leases.isEmpty, limit != .none { await beforeWaiting?(LeaseGroup(leases: leases)) }
                let request = request(for: lock, limit, holding: leases, onQueued: onQueued)
                leases.append(try await watch.whileHeld(leases, request))
            }
            if let loss = LeaseGroup(leases: leases).lossError { throw loss }
            return LeaseGroup(leases: leases)
        } catch {
            await LeaseGroup(leases: leases).release()
            throw error
        }
    }

    /// A try has the request timeout, which can be longer than the caller's wait.
    private func takeFreeInTime(_ limits: [WaitLimit]) async throws -> [Lease] {
        let first = locks.firstIndex { $0.service.isRemote } ?? 0
        let service = locks[first].service
        let free = try await service.keepingDeadline(of: limits[first]) {
            LeaseGroup(leases: try await takeFree(limits))
        }
        guard let free else { throw service.explainingShortWait(service.unansweredWait, limits[first]) }
        return free.leases
    }

    /// Tries all locks at the same time, which takes one exchange with a server, and keeps those before the first busy
    /// one: a lock is only awaited while no later one is held.
    ///
    /// - Returns: The leases of the first locks; of all of them if they were free.
    /// - Throws: The error of the first lock that is busy, if its caller does not wait, and any other error.
    private func takeFree(_ limits: [WaitLimit]) async throws -> [Lease] {
        let attempts = locks.map { lock in
            Task.begun(on: lock.service.configuration.taskExecutor) {
                try await lock.service.acquire(lock, waitLimit: .none, isHandedOut: false)
            }
        }
        var leases: [Lease] = []
        var surplus: [Lease] = []
        var failure: (any Error)?
        var mustWait = false
        for (lock, (attempt, limit)) in zip(locks, zip(attempts, limits)) {
            let result = await attempt.resultPassingCancellation
            switch result {
            case .success(let lease) where mustWait || failure != nil: surplus.append(lease)
            case .success(let lease): leases.append(lease)
            case .failure(let error) where limit != .none && lock.service.outages.isWorthWaiting(after: error):
                mustWait = true
            case .failure(let error): failure = failure ?? error
            }
        }
        await LeaseGroup(leases: surplus).release()
        guard let failure else { return leases }
        await LeaseGroup(leases: leases).release()
        throw failure
    }

    /// The request for one lock, while the others are held.
    private func request(
        for lock: DistributedLock,
        _ limit: WaitLimit,
        holding leases: [Lease],
        onQueued: (@Sendable (LockName, Contention) -> Void)?
    ) -> @Sendable () async throws -> Lease {
        let onQueued = Self.naming(lock.name, in: onQueued)
        // A try is part of no deadlock. It only needs the last lease, whose owner ID its own has to show.
        return HeldLeases.awaited(holding: limit == .none ? Array(leases.suffix(1)) : leases) {
            try await lock.service.acquire(lock, waitLimit: limit, onQueued: onQueued, isHandedOut: false)
        }
    }
}
