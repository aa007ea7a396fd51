import CDLockChild
import DistributedLocks
import SystemCLibrary

/// One `dlock hold`: wait for the lock, let the script continue, and give the lock back after its work.
struct Keeper {
    private let arguments: HoldArguments
    private let signals: SignalSource
    private let handle: HoldHandle
    private let requester: CommandRequester

    init(_ arguments: HoldArguments, signals: SignalSource) throws {
        self.arguments = arguments
        self.signals = signals
        handle = try HoldHandle(arguments.descriptor)
        let script = try handle.prepare(random: .system)
        try arguments.warn(of: handle, script)
        let label = arguments.request.label ?? script.name
        requester = try CommandRequester(arguments.request) { holder in
            holder.processID = script.processID
            holder.label = label.isEmpty ? nil : label
            holder.holdMark = script.mark
        }
    }

    /// Errors have been printed when it returns. The script sees the result only if it has not got the lock.
    func run() async -> ChildExit {
        let end: ChildExit
        do {
            end = try await acquireAndKeep()
        } catch {
            end = .exited(await requester.report(error))
        }
        await requester.service.close()
        return end
    }

    /// Before the script has the locks, they are given back when the service closes.
    private func acquireAndKeep() async throws -> ChildExit {
        defer { requester.heir.dismiss() }
        dlock_keeper_hide_arguments()
        try HoldFront.watch(includingOutput: arguments.printsEnvironment, interrupting: signals)
        let (leases, signal) = await signals.interrupting { try await acquire() }
        if let signal { return .signalled(signal) }

        // No signal ends the release: it is meant for the script.
        let held = HeldLocks(leases: try leases.get(), requester: requester, limits: arguments.limits, signals: nil)
        if let loss = held.leases.handOut() { throw loss }
        if arguments.printsEnvironment { try printVariables(of: held) }
        leaveFolder()
        let work = try HeldWork(handle, lockReturn: held.lockReturn)
        requester.heir.dismiss()
        let watch = held.makeWatch()
        watch.inform(work)

        var isLost = false
        // This process may have been stopped before the guard had its deadlines.
        if held.leases.state.isValid, HoldFront.dismiss() { isLost = await protect(work, under: held, watch) }
        let wasOrdered = watch.hasOrdered
        work.finish()
        if isLost {
            await held.release()
        } else {
            isLost = await held.releaseAfterWork(wasOrdered: wasOrdered).loss != nil
        }
        work.answerRelease(wasLost: isLost)
        return .exited(isLost ? DLockExit.lost : 0)
    }

    /// A block ends before its keeper has released the lock. The script's next `--no-wait` must not fail for that.
    private func acquire() async throws -> LeaseGroup {
        let followsRelease = arguments.request.timeout == .zero && handle.hasRelease
        do {
            return try await requester.acquire()
        } catch let error as LockError where error.isConflict && followsRelease {
            try await handle.awaitRelease(clock: requester.clock)
            return try await requester.acquire()
        }
    }

    /// A process keeps its current folder busy, so that the script could not unmount it.
    private func leaveFolder() {
        if !requester.choice.needsCurrentFolder() { _ = chdir("/") }
    }

    private func printVariables(of held: HeldLocks) throws(HoldError) {
        var variables: ChildEnvironment = [:]
        held.setVariables(in: &variables)
        let error = Console.write(variables.shellExports, to: STDOUT_FILENO)
        guard error == 0 else { throw .outputFailed(errno: error) }
    }

    /// Waits for the end of the work, and ends it on a loss. Returns whether it has reported one.
    private func protect(_ work: HeldWork, under held: HeldLocks, _ watch: LossWatch) async -> Bool {
        let watching = Task { await watch.run() }
        defer { watching.cancel() }
        var limit: Task<Void, any Error>?
        defer { limit?.cancel() }
        var hasReported = false
        await work.supervise(orders: watch.orders) {
            limit = Task { try await limitCleanup(watch) }
            // A blocked stream must not delay the signals. It gets its report after the release.
            guard !Console.errorIsBlocked else { return }
            // Before the signals, since the readers of standard error may end with the script.
            held.reportOrderToEnd()
            hasReported = true
        }
        return hasReported
    }

    /// The watch orders no kill if the lease is renewed after all.
    private func limitCleanup(_ watch: LossWatch) async throws {
        guard let killAfter = arguments.limits.killAfter else { return }
        try await requester.clock.sleep(for: max(killAfter, LossPlan.grace))
        watch.add(.kill)
    }
}
