import DistributedLocks

/// Turns the options of a ``Request`` into the library's locks, and acquires them, all or none. Prints nothing, so that
/// the commands and `dlock serve` can share it.
enum RequestedLocks: Sendable {
    /// The named lock and those of `--also`.
    case group(LockGroup)
    /// The same with `--sequence`, which keeps a run from starting after one with a higher number.
    case sequenced(SequencedRequest)
    /// `count` of the named resources that `--one-of` lists.
    case pool(PoolLocks, name: LockName, count: Int, service: LockService)

    /// Without `ttl` and `label`, those of the service apply.
    init(_ request: Request, in service: LockService, ttl: Duration? = nil, label: String? = nil) throws {
        // No holdAtMost: the lock must not go to another holder before the work has ended, however late that is.
        var options = LockOptions(ttl: ttl, holdAtLeast: request.holdAtLeast, goesNext: request.goesNext)
        options.label = label
        if request.pool.isGiven {
            let pool = try request.pool.locks(request.name, service, options: options)
            self = .pool(pool, name: request.name, count: request.pool.count ?? 1, service: service)
            return
        }
        func lock(_ name: LockName) throws -> DistributedLock {
            if let permits = request.permits {
                return try service.semaphore(name, permits: permits, options: options).permit
            }
            if request.shared { return service.readWriteLock(name, options: options).read }
            return service.lock(name, options: options)
        }
        let group = try request.isForOneLock ? LockGroup(only: lock(request.name)) : LockGroup(request.names.map(lock))
        let sequenced = try request.sequence.request(group, request.name, rerun: request.rerun)
        self = sequenced.map(Self.sequenced) ?? .group(group)
    }

    /// Waits for all locks. The caller calls `handOut()` on the result when its work starts. `--hold-at-least` applies
    /// only from then on, since it must not keep a lock under which no work has run.
    ///
    /// `beforeWaiting` gets the locks that are held while others are awaited. Only a request for one plain lock can have
    /// a `turn`.
    func acquire(
        timeout: Duration?,
        turn: (any RequestTurn)? = nil,
        onQueued: (@Sendable (LockName, Contention) -> Void)? = nil,
        beforeWaiting: (@Sendable (LeaseGroup) async -> Void)? = nil
    ) async throws -> LeaseGroup {
        switch self {
        case .group(let group) where turn != nil:
            try await group.acquireOnlyLock(timeout: timeout, turn: turn, onQueued: onQueued)
        case .group(let group):
            try await group.acquireForLater(timeout: timeout, onQueued: onQueued, beforeWaiting: beforeWaiting)
        case .sequenced(let group):
            try await group.acquireForLater(timeout: timeout, onQueued: onQueued, beforeWaiting: beforeWaiting)
        case .pool(let pool, let name, let count, let service):
            try await pool.acquire(
                count: count,
                service.waitLimit(timeout: timeout),
                onQueued: { onQueued?(name, $0) },
                beforeWaiting: beforeWaiting
            )
        }
    }
}
