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

    /// The result of the wait for the locks.
    private enum Preparation: Sendable {
        /// They are held, and the command is to run; with the run of a slot if it runs only once.
        case ready(HeldLocks, OnceMarker.DueRun?, HoldRecorder?)
        /// The slot has this run already; with the locks, if they were needed to find that out.
        case done(OnceRun, HeldLocks?)
    }

    let invocation: Invocation
    let signals: SignalSource
    let requester: CommandRequester
    /// The leases of `--lease`, which stay held.
    let borrowed: [DetachedLease]
    /// Identifies this run under `--lease`.
    let step = OwnerID(from: .system)
    /// Where it is noted that the command has run, if it is to run only once.
    let marker: OnceMarker?
    /// Only of `dlock lead`.
    let candidacy: Candidacy?
    let passwordVariables: Set<String>
    private let wait = PausableWait()

    var request: Request { invocation.request }
    /// The name that the command line has first.
    var name: LockName { request.name }
    var service: LockService { requester.service }
    var clock: LeaseClock { service.clock }

    init(_ invocation: Invocation, signals: SignalSource) throws {
        self.invocation = invocation
        self.signals = signals
        let request = invocation.request
        invocation.warn()
        borrowed = invocation.leases.map { $0.lasting(request.ttl ?? $0.ttl) }
        if !borrowed.isEmpty { try request.checkStoreOfLease() }
        requester = try CommandRequester(request) { $0.label = invocation.holderLabel }
        passwordVariables = try request.passwordVariables
        candidacy = invocation.verb == .lead ? Candidacy(for: request.name, .inherited) : nil
        marker = try invocation.job.marker(of: requester.service.lock(request.name), rerun: request.rerun)
    }

    /// Waits, runs the command and releases; errors have been printed on standard error when it returns.
    func run() async -> ChildExit {
        await finish { try await holdAndRun().end }
    }

    /// Waits for the lock, runs the command under it, and releases the lock.
    func holdAndRun() async throws -> (end: ChildExit, cause: Cause) {
        defer { requester.heir.dismiss() }
        let (prepared, signal) = await signals.interrupting(beforeStop: wait.pause, afterStop: wait.resume) {
            try await prepare()
        }
        if let signal {
            // No command has been started; the locks are given back when the service closes.
            if case .ready(let held, let due, let recorder)? = try? prepared.get() {
                signals.deliver(signal)
                await takeBackThroughOutage(due, held)
                warn(ofRecord: await recorder?.discard())
            }
            return (.signalled(signal), .interrupted)
        }
        switch try prepared.get() {
        case .done(let run, let held):
            return (.exited(await skip(after: run, held)), .command)
        case .ready(let held, let due, let recorder):
            let end = try await work(under: held, due, recorder)
            return await release(held, after: end, due == nil ? recorder : nil)
        }
    }

    /// Acquires the locks, unless the slot has its run; marks the slot if the command runs at most once in it.
    private func prepare() async throws -> Preparation {
        let asked = clock.now
        guard let marker else {
            let leases = try await acquire()
            return .ready(hold(leases), nil, await beginRecord(leases, asked))
        }
        if await requester.nesting.parentBlocks(request, on: name, in: service) {
            throw marker.insideOwnLock(of: "an enclosing dlock")
        }
        switch try await marker.awaitTurn(jobWaitOptions, acquire: { try await acquire(after: $0) }) {
        case .done(let run, let leases):
            return .done(run, leases.map(hold))
        case .due(let due, let leases):
            let held = hold(leases)
            // First, since a crash after the mark costs the slot its run.
            let recorder = await beginRecord(leases, asked, of: due)
            do {
                if let lease = held.main { try await marker.begin(due, lease) }
            } catch {
                await takeBack(due, held)
                warn(ofRecord: await recorder?.discard())
                throw error
            }
            return .ready(held, due, recorder)
        }
    }

    /// `waited` is the part of `--wait` that earlier attempts have used.
    private func acquire(after waited: Duration = .zero) async throws -> LeaseGroup {
        guard borrowed.isEmpty else { return try await request.asking { try await service.borrow(borrowed) } }
        let ask = { @Sendable [requester, candidacy] (waited: Duration) in
            try await requester.acquire(after: waited) { candidacy?.queued(behind: $0.holders.first) }
        }
        // A server skips a paused waiter by itself.
        guard service.capabilities.lifetime == .process else { return try await ask(waited) }
        return try await wait.run(on: clock) { try await ask(waited + $0) }
    }

    private func hold(_ leases: LeaseGroup) -> HeldLocks {
        HeldLocks(
            leases: leases,
            requester: requester,
            limits: invocation.limits,
            signals: signals,
            isBorrowed: !borrowed.isEmpty
        )
    }

    /// Runs the command, and marks its slot. Releases the locks if it throws.
    private func work(under held: HeldLocks, _ due: OnceMarker.DueRun?, _ recorder: HoldRecorder?) async throws
        -> CommandEnd
    {
        var hasRun = false
        do {
            let end = try await supervise(held, period: due?.period)
            hasRun = true
            recorder?.stop()
            if end.wasReplaced { recorder?.markReplaced() }
            try await mark(end, of: due, held)
            // Under the lock, since a status would meanwhile report an attempt without an end as a failure.
            if due != nil { await endRecord(recorder, as: outcome(ofJob: end, held)) }
            return end
        } catch {
            if !hasRun { await takeBackThroughOutage(due, held) }
            await held.release()
            await endRecord(recorder, after: error)
            throw error
        }
    }

    private func release(_ held: HeldLocks, after end: CommandEnd, _ recorder: HoldRecorder?) async -> (
        end: ChildExit, cause: Cause
    ) {
        let release = await held.releaseAfterWork(wasOrdered: end.wasOrdered, statesBeforeMark: end.statesBeforeMark)
        var loss = release.loss
        if loss == nil, held.isBorrowed { loss = await renew(borrowed) }
        // After the release, so that a loss during a slow write cannot fail the job.
        await endRecord(recorder, as: loss.map(HoldRecord.Outcome.init) ?? .ended(code: end.exit.exitCode))
        if release.isDeferred { _ = await signals.interrupting { await service.drain() } }
        guard loss == nil else { return (.exited(DLockExit.lost), .loss) }
        if marker != nil, end.exit.exitCode == 0, wasInterrupted(job: end) {
            return (.exited(DLockExit.lost), .command)
        }
        return (end.exit, end.exit.wasEndedAtTerminal ? .interrupted : .command)
    }

    /// Restarts the time to live of the leases of `--lease`, and reports a loss.
    private func renew(_ leases: [DetachedLease]) async -> LossReason? {
        do {
            for failure in try await service.renewAfterWork(leases) {
                Console.error("a lease counts from its last renewal; the one after the command has failed: \(failure)")
            }
            return nil
        } catch {
            Console.error(error.description)
            return .ended
        }
    }

    /// Does the work, prints its error, and closes the store.
    func finish(_ work: () async throws -> ChildExit) async -> ChildExit {
        let end: ChildExit
        do {
            end = try await work()
        } catch let error as ChildLaunchError {
            Console.error(invocation.explain(error))
            end = .exited(error.exitCode)
        } catch {
            end = .exited(await requester.report(error))
        }
        await service.close()
        return end
    }
}
