import DistributedLocks

/// One `dlock run`: wait for the lock, run the command, give the lock back.
struct CommandRunner {
    /// Why a run under a lock has ended.
    enum Cause {
        /// The command has ended by itself.
        case command
        /// A signal has ended the wait for the lock, or the command.
        case interrupted
        /// The lock was lost, and the command was ended.
        case loss
    }

    /// How a command has ended.
    struct CommandEnd {
        let exit: ChildExit
        /// Whether it was ended because a lease or `--hold-at-most` ran out.
        let wasOrdered: Bool
        /// Whether it was sent the signal of `--yield-signal`.
        let wasAskedToYield: Bool
    }

    let request: Invocation
    let signals: SignalSource
    let opened: OpenedStore
    let service: LockService
    /// The name that the command line has first.
    let name: LockName
    let target: RunTarget
    /// Identifies this run under `--lease`.
    let step = OwnerID(from: .system)
    /// Where it is noted that the command has run, if it is to run only once.
    let marker: OnceMarker?
    let storeURL: String
    let surroundings = SurroundingHolds(.inherited)
    let nesting: NestingWarnings
    let heir = LockHeir()
    /// Only of `dlock lead`.
    let candidacy: Candidacy?
    let passwordVariables: Set<String>
    /// Whether `DLOCK_STORE` has the password in it.
    let hidesStore: Bool

    init(_ request: Invocation, signals: SignalSource) throws {
        self.request = request
        self.signals = signals
        try request.warn()
        let choice = try request.choice
        guard choice.kind?.isWithinProcess != true else {
            throw LockError.invalid("locks in memory: end with this process; name a folder (--store or DLOCK_STORE)")
        }
        if !request.leases.isEmpty { try request.checkStoreOfLease() }
        let outerHolds = surroundings.locks(in: choice.store.url)
        let nesting = NestingWarnings(outerHolds: outerHolds, isForPool: request.pool.isGiven, quiet: request.quiet)
        self.nesting = nesting
        opened = try request.openStore(choice, quiet: request.quiet) { configuration in
            configuration.holder.label = request.holderLabel
            if let ttl = request.ttl { configuration.ttl = ttl }
            configuration.releaseTimeout = Self.silentWait
            nesting.configure(&configuration)
        }
        service = opened.service
        storeURL = choice.store.url
        hidesStore = request.store == nil && choice.store.hasWrittenPassword
        passwordVariables = try request.passwordVariables
        name = request.name
        candidacy = request.verb == .lead ? Candidacy(for: name, .inherited) : nil
        target = try RunTarget(request, service)
        let lock = service.lock(name)
        marker = try request.onceSchedule.map { schedule in
            try OnceMarker(lock, schedule, request.atLeastOnce ? .atLeastOnce : .atMostOnce, repeats: request.rerun)
        }
    }

    /// The clock of the store.
    var clock: LeaseClock { service.clock }

    /// Waits, runs the command and releases; errors have been printed on standard error when it returns.
    func run() async -> ChildExit {
        await finish { try await holdAndRun().end }
    }

    /// Does the work, prints its error, and closes the store.
    func finish(_ work: () async throws -> ChildExit) async -> ChildExit {
        let end: ChildExit
        do {
            end = try await work()
        } catch let error as LockError {
            end = .exited(await report(error))
        } catch let error as SupersededError {
            if !request.quiet { error.report() }
            end = .exited(request.sequence.exitCode ?? 0)
        } catch let error as ChildLaunchError {
            Console.error(request.explain(error))
            end = .exited(error.exitCode)
        } catch {
            Console.error("\(error)")
            end = .exited((error as? any ExitingError)?.exitCode ?? 1)
        }
        await service.close()
        return end
    }

    /// Waits for the lock, runs the command under it, and releases the lock.
    func holdAndRun() async throws -> (end: ChildExit, cause: Cause) {
        defer { heir.dismiss() }
        let (prepared, signal) = await signals.interrupting { try await prepare() }
        if let signal {
            // No command has been started; the locks are given back when the service closes.
            if case .ready(let leases, let due, let recorder)? = try? prepared.get() {
                signals.deliver(signal)
                await takeBackThroughOutage(due, leases)
                warn(ofRecord: await recorder?.discard())
            }
            return (.signalled(signal), .interrupted)
        }
        switch try prepared.get() {
        case .done(let run, let leases):
            if let leases { await release(leases) }
            if leases == nil, run.isUnderWay, await alerts(of: name) { return (.exited(DLockExit.conflict), .command) }
            return (.exited(report(run)), .command)
        case .ready(let leases, let due, let recorder): return try await run(under: leases, due, recorder)
        }
    }

    /// Waits for the locks. They are handed out when the command has been started: `--hold-at-least` is for work.
    func acquire() async throws -> LeaseGroup {
        await warnOfNesting()
        let line = WaitingLine(isEnabled: !request.quiet && !request.noWait, clock: service.clock)
        let (service, name, timeout) = (service, name, request.noWait ? .zero : request.wait)
        let appoint: @Sendable (LeaseGroup) async -> Void = { held in
            if let lockReturn = lockReturn(held) { heir.appoint(lockReturn) }
        }
        return try await line.whileWaiting(status: WaitingLine.statuses(from: service)) { showLine in
            let onQueued: @Sendable (LockName, Contention) -> Void = { name, contention in
                candidacy?.queued(behind: contention.holders.first)
                showLine(name, contention)
            }
            switch target {
            case .locks(let group):
                return try await group.acquireForLater(timeout: timeout, onQueued: onQueued, beforeWaiting: appoint)
            case .sequenced(let group):
                return try await group.acquireForLater(timeout: timeout, onQueued: onQueued, beforeWaiting: appoint)
            case .pool(let pool):
                let limit = service.waitLimit(timeout: timeout)
                return try await request.pool.acquire(
                    pool,
                    limit,
                    quiet: request.quiet,
                    onQueued: { onQueued(name, $0) },
                    beforeWaiting: appoint
                )
            case .leases(let leases): return try await request.asking { try await service.borrow(leases) }
            }
        }
    }

    /// Runs the command until it ends, or is ended because a lease is lost.
    func supervise(_ leases: LeaseGroup) async throws -> CommandEnd {
        let watch = LossWatch(
            leases: leases,
            holdAtMost: request.holdAtMost,
            killAfter: request.explicitKillAfter,
            clock: service.clock
        )
        let supervisor = ChildSupervisor(
            command: request.commandBytes,
            environment: try environment(leases),
            signals: signals,
            ending: ending(leases, watch),
            clock: service.clock
        )
        // Marking a slot may have taken long.
        if let loss = leases.lossError { throw loss }
        beginTerm(leases)
        defer { candidacy?.endTerm() }
        let watching = Task { await watch.run() }
        defer { watching.cancel() }
        var yielding: Task<Void, any Error>?
        defer { yielding?.cancel() }
        var launched: ChildProcess?
        let exit = try await supervisor.run(
            orders: watch.orders,
            onLaunch: { child in
                launched = child
                // The guard of the command does that from now on.
                heir.dismiss()
                watch.inform(child)
                yielding = startYielding(leases, child, watch)
                // The watch sees a loss.
                _ = leases.handOut()
            },
            mayContinue: { leases.state.isValid }
        )
        return CommandEnd(exit: exit, wasOrdered: watch.hasOrdered, wasAskedToYield: launched?.wasNotified == true)
    }

    private func beginTerm(_ leases: LeaseGroup) {
        guard let candidacy, let token = leases[name]?.fencingToken else { return }
        let hasStoodBy = candidacy.beginTerm(token)
        if hasStoodBy, !request.quiet { Console.error("now leading \"\(name)\" in term \(token)") }
    }

    private func ending(_ leases: LeaseGroup, _ watch: LossWatch) -> CommandEnding {
        let limit = request.killAfter
        return CommandEnding(
            killAfter: limit,
            grace: LossPlan.grace,
            includesBackground: request.verb == .lead,
            deadlines: { watch.deadlines },
            // A lock with `--hold-at-least` is not given back early once there has been work.
            lockReturn: request.holdAtLeast == nil ? lockReturn(leases) : nil,
            mark: mark(leases)
        ) { [quiet = request.quiet] in
            guard !quiet else { return }
            let end = limit.map { ", or is killed \($0.shortText) after the command" } ?? ""
            Console.error(
                "the command was ended, but part of its process group still runs; the lock lasts until it ends\(end)"
            )
        }
    }

    /// How locks are given back when this process has died, where the store would keep them until their leases end.
    func lockReturn(_ leases: LeaseGroup) -> LockReturn? {
        if case .leases = target { return nil }
        let lifetime = service.outages.lifetime(ttl: request.ttl ?? LockConfiguration().ttl)
        return LockReturn(leases, store: opened.storeForRelease, retryingFor: lifetime)
    }
}
