import DistributedLocks
import Synchronization

/// Carries out the ``Request`` of a `dlock` command: opens its store, waits for its locks, and keeps the user informed.
///
/// Locks that are already held while others are awaited must not outlast a killed `dlock`. For that time a helper
/// process, the heir, stands ready to release them.
struct CommandRequester: Sendable {
    /// How long the store may be silent before `dlock` says that it waits, and a signal can end the wait.
    static let silentWait = Duration.seconds(2)

    let request: Request
    let choice: StoreChoice
    let opened: OpenedStore
    let locks: RequestedLocks
    /// The locks of the enclosing `dlock` processes, whose command has started this one.
    let surroundings = SurroundingHolds(.inherited)
    let nesting: NestingWarnings
    /// The caller dismisses the heir when the locks are released or detached, or when the guard process of the command
    /// or script has taken over its job.
    let heir = LockHeir()
    /// The pid that other clients see as the holder's.
    private let shownProcessID: Int32?

    var service: LockService { opened.service }
    var clock: LeaseClock { service.clock }

    /// Opens the store. The caller closes ``service``.
    ///
    /// - Parameters:
    ///   - request: A valid request.
    ///   - detaches: Whether the locks will outlast this process.
    ///   - describe: Changes the holder that others see.
    /// - Throws: ``LockError``.
    init(_ request: Request, detaches: Bool = false, describe: (inout Holder) -> Void = { _ in }) throws {
        self.request = request
        choice = try request.choice
        if !detaches { try choice.checkIsShared() }
        let outerHolds = surroundings.locks(in: choice.store.url)
        var nesting = NestingWarnings(request, outerHolds: outerHolds)
        var processID: Int32?
        opened = try request.openStore(choice, quiet: request.quiet) { configuration in
            configuration.holder.label = request.label
            describe(&configuration.holder)
            processID = configuration.holder.processID
            nesting.isKeeper = configuration.holder.holdMark != nil
            nesting.configure(&configuration)
            if !request.quiet { configuration.onWarning = { Console.error("warning: \($0)") } }
            if detaches { return }
            if let ttl = request.ttl { configuration.ttl = ttl }
            configuration.releaseTimeout = Self.silentWait
        }
        self.nesting = nesting
        shownProcessID = processID
        // A detached lease is first acquired for at most the default TTL.
        var firstTTL: Duration?
        if detaches, let ttl = request.ttl {
            try opened.service.checkDetaching()
            try opened.service.check(ttl: ttl)
            // If this process dies before it prints the leases, its locks must not last for all of `--ttl`.
            firstTTL = min(ttl, LockConfiguration().ttl)
        }
        locks = try RequestedLocks(request, in: opened.service, ttl: firstTTL)
    }

    /// Waits for the locks, as ``RequestedLocks/acquire(timeout:onQueued:beforeWaiting:)`` does.
    ///
    /// `waited` is the part of `--wait` that earlier attempts have used.
    func acquire(
        after waited: Duration = .zero,
        onQueued: @escaping @Sendable (Contention) -> Void = { _ in }
    ) async throws -> LeaseGroup {
        guard let timeout = request.timeout else {
            return try await endingEndlessWait { noteQueued in
                try await ask(after: waited) { name, contention in
                    noteQueued(name)
                    onQueued(contention)
                }
            }
        }
        guard timeout == .zero else { return try await ask(after: waited) { onQueued($1) } }
        // `--no-wait` is about other holders. A pause of the store would skip work that no holder does instead.
        return try await service.outwaitingPause(of: request.names) { try await ask(after: waited) { onQueued($1) } }
    }

    private func ask(
        after waited: Duration,
        _ onQueued: @escaping @Sendable (LockName, Contention) -> Void
    ) async throws -> LeaseGroup {
        let line = WaitingLine(isEnabled: !request.quiet && !request.noWait, clock: clock, processID: shownProcessID)
        let mayWarn = Atomic(!request.quiet)
        return try await line.whileWaiting(status: WaitingLine.statuses(from: service)) { showLine in
            try await locks.acquire(timeout: request.timeout.map { $0 - waited }) { name, contention in
                if case .pool(let pool, _, _, _) = locks, mayWarn.exchange(false, ordering: .relaxed) {
                    request.pool.warnOfLongList(pool)
                }
                onQueued(name, contention)
                showLine(name, contention)
            } beforeWaiting: { held in
                if let lockReturn = lockReturn(held) { heir.appoint(lockReturn) }
            }
        }
    }

    /// The `dlock release` command that another process executes if this one dies, so that the locks do not stay held
    /// until their leases expire. `nil` if the end of this process releases them anyway.
    func lockReturn(_ leases: LeaseGroup) -> LockReturn? {
        let lifetime = service.outages.lifetime(ttl: request.ttl ?? LockConfiguration().ttl)
        return LockReturn(leases, store: opened.storeForRelease, retryingFor: lifetime)
    }
}
