import DistributedLocks
import SystemCLibrary

/// The background process of one `dlock hold --fd N`, which holds a lock for a shell script.
///
/// The script waits for this process's parent, the front (``HoldFront``). Its "work" is the processes that share
/// descriptor N, and their descendants. The keeper goes through three phases. Each has a type that offers only the
/// calls of that phase, and is made from the one before:
///
/// ```
/// PreparedHold ──▶ HeldWork ──────────────────────▶ HeldWork.Ended
/// wait for the     let the script continue, and     release the lock, and answer
/// lock             wait for the end of its work     `dlock release --fd`
/// ```
///
/// The script continues only when the lock is held and a guard exists. The guard is a process that ends the work if the
/// keeper dies, or if the keeper stays stopped until the lease runs out. The lock is released only after the work has
/// ended. If the lock is lost first, the keeper ends the work.
///
/// Once it has the lock, the keeper ignores Ctrl-C, TERM and HUP, also when systemd signals the whole unit: the
/// script's steps may still run. Unlike `dlock run` it forwards no signal, so after a TERM to the script alone its
/// steps continue under the lock.
struct Keeper {
    private let arguments: HoldArguments
    private let front: HoldFront
    private let signals: SignalSource
    private let prepared: PreparedHold
    private let requester: CommandRequester

    init(_ arguments: HoldArguments, front: HoldFront, signals: SignalSource) throws {
        self.arguments = arguments
        self.front = front
        self.signals = signals
        let handle = try HoldHandle(arguments.descriptor)
        try arguments.checkStore(for: handle)
        prepared = try PreparedHold(handle, random: .system)
        let script = prepared.script
        arguments.warn(of: script)
        let label = arguments.request.label ?? script.name
        requester = try CommandRequester(arguments.request) { holder in
            holder.processID = script.processID
            holder.label = label.isEmpty ? nil : label
            holder.holdMark = script.mark
        }
    }

    /// Runs the hold, and prints its errors. The script sees the exit status only if it has not got the lock.
    func run() async -> ChildExit {
        let end: ChildExit
        do {
            end = try await acquireAndKeep()
        } catch {
            end = .exited(await requester.report(error))
        }
        // This also releases the locks if an error came between the grant and the script's work.
        await requester.service.close()
        return end
    }

    private func acquireAndKeep() async throws -> ChildExit {
        // The heir is a process that releases the locks if the keeper dies while it has no guard.
        defer { requester.heir.dismiss() }

        // Phase 1: wait for the locks.
        prepared.hideArguments()
        try front.watch(includingOutput: arguments.printsEnvironment, interrupting: signals)
        let (leases, signal) = await signals.interrupting { try await acquireUnlessPaused() }
        if let signal { return .signalled(signal) }
        // `signals: nil`: from here on a signal is meant for the script, so none may interrupt the release.
        let held = HeldLocks(leases: try leases.get(), requester: requester, limits: arguments.limits, signals: nil)
        // `handOut` declares that work begins under the leases, and fails if one is already lost.
        if let loss = held.leases.handOut() { throw loss }
        if arguments.printsEnvironment { try printVariables(of: held) }
        leaveFolder()

        // Phase 2: start the guard, let the script continue, and wait for the end of its work.
        let work = try HeldWork(prepared, lockReturn: held.lockReturn)
        requester.heir.dismiss()
        // The watch orders TERM and KILL when a lease runs out, and keeps the guard informed of those deadlines.
        let watch = held.makeWatch()
        watch.inform(work)
        var hasReportedLoss = false
        // The leases are checked again: this process may have been stopped before the guard had its deadlines.
        // Dismissing the front lets the script continue, and fails if the front has died.
        if held.leases.state.isValid, front.dismiss() {
            hasReportedLoss = await protect(work, under: held, watch)
        }
        let wasOrdered = watch.hasOrdered

        // Phase 3: release the locks.
        let ended = work.finish()
        let isLost: Bool
        if hasReportedLoss {
            await held.release()
            isLost = true
        } else {
            // This release reports a loss that `protect` has not printed.
            isLost = await held.releaseAfterWork(wasOrdered: wasOrdered).loss != nil
        }
        ended.answerRelease(wasLost: isLost)
        return .exited(isLost ? DLockExit.lost : 0)
    }

    /// In a folder, a script that is paused with Ctrl-Z would block all others until it resumes. The keeper gets no such
    /// signal. So it passes the locks on if it finds the front stopped, and asks again once that continues.
    private func acquireUnlessPaused() async throws -> LeaseGroup {
        var frontProcess = Holder.currentProcess
        frontProcess.processID = getppid()
        let start = requester.clock.now
        var waited = Duration.zero
        while true {
            let leases = try await acquire(after: waited)
            guard requester.service.capabilities.lifetime == .process, frontProcess.isPaused else { return leases }
            await leases.release()
            while frontProcess.isPaused { try await requester.clock.sleep(for: .milliseconds(200)) }
            waited = start.duration(to: requester.clock.now)
        }
    }

    /// Acquires the locks. With `--no-wait` it tries again if an earlier hold on the same file was being released.
    ///
    /// A shell block ends before its keeper has released the lock, and the script's next hold must not fail for that.
    private func acquire(after waited: Duration) async throws -> LeaseGroup {
        let followsRelease = arguments.request.timeout == .zero && prepared.seesRelease
        do {
            return try await requester.acquire(after: waited)
        } catch let error as LockError where error.isConflict && followsRelease {
            try await prepared.awaitRelease(clock: requester.clock)
            return try await requester.acquire(after: waited)
        }
    }

    /// Changes to the root folder. Otherwise the keeper would keep the script from unmounting its current folder.
    private func leaveFolder() {
        if !requester.choice.needsCurrentFolder() { _ = chdir("/") }
    }

    private func printVariables(of held: HeldLocks) throws(HoldError) {
        var variables: ChildEnvironment = [:]
        held.setVariables(in: &variables)
        let error = Console.write(variables.shellExports, to: STDOUT_FILENO)
        guard error == 0 else { throw .outputFailed(errno: error) }
    }

    /// Waits for the end of the work, and ends it when `watch` orders that. Returns whether a loss was printed.
    private func protect(_ work: HeldWork, under held: HeldLocks, _ watch: LossWatch) async -> Bool {
        let watching = Task { await watch.run() }
        defer { watching.cancel() }
        var limit: Task<Void, any Error>?
        defer { limit?.cancel() }
        var hasReported = false
        await work.supervise(orders: watch.orders) {
            // This closure runs at most once, just before TERM is sent.
            limit = Task { try await limitCleanup(watch) }
            // A blocked standard error must not delay the signals. The loss is then printed after the release.
            guard !Console.errorIsBlocked else { return }
            // The loss is printed before the signals, since the readers of standard error may end with the script.
            held.reportOrderToEnd()
            hasReported = true
        }
        return hasReported
    }

    /// Orders the kill that `--kill-after` asks for. The watch itself orders none if the lease is renewed after TERM.
    private func limitCleanup(_ watch: LossWatch) async throws {
        guard let killAfter = arguments.limits.killAfter else { return }
        try await requester.clock.sleep(for: max(killAfter, LossPlan.grace))
        watch.add(.kill)
    }
}
