import DistributedLocks

/// The marks of a command that runs once in a slot.
extension CommandRunner {
    /// A start by cron is early by a moment at most, and must not cause mail. So only a longer wait is explained.
    var jobWaitOptions: OnceMarker.WaitOptions {
        var options = OnceMarker.WaitOptions()
        options.waitsForEnd = invocation.job.waitForEnd
        // The holder may be a pod that was killed, and this start its retry.
        options.watchesHolder = true
        options.timeout = request.timeout
        options.onPeriodWait = { [name, quiet = request.quiet] time in
            guard !quiet, time > CommandRequester.silentWait else { return }
            Console.error("waiting \(time.ageText) for the next period of \"\(name)\" to begin")
        }
        return options
    }

    /// Takes the mark of the slot back: no command has been started.
    func takeBack(_ due: OnceMarker.DueRun?, _ held: HeldLocks) async {
        guard let marker, let due, let lease = held.main else { return }
        do {
            try await marker.takeBack(due, lease)
        } catch {
            Console.error("\"\(name)\" may be marked as done, though no command has run: \(error)")
        }
    }

    /// The same, where no other task waits for signals.
    func takeBackThroughOutage(_ due: OnceMarker.DueRun?, _ held: HeldLocks) async {
        guard due != nil else { return }
        await held.waitingForStore(to: "remove the mark of \"\(name)\"") { await takeBack(due, held) }
    }

    /// Records the end of a run.
    ///
    /// - Throws: `OnceMarkError` if the command may run again.
    func mark(_ end: CommandEnd, of due: OnceMarker.DueRun?, _ held: HeldLocks) async throws {
        guard let marker, let due, let lease = held.main else { return }
        if invocation.job.atLeastOnce, end.wasAskedToYield {
            if !request.quiet { Console.error("\"\(name)\" is not marked as done: the command was asked to yield") }
            return
        }
        let code = code(ofJob: end)
        let outcome = await held.waitingForStore(to: "record the run of \"\(name)\"") {
            () -> Result<LockError?, any Error> in
            do { return .success(try await marker.end(due, code: code, lease)) } catch { return .failure(error) }
        }
        guard let failure = try outcome.get() else { return }
        // A loss that has hit the command has a message of its own.
        if case .lost(_, let reason) = failure, reason.isReportedByStore || !end.wasProtected { return }
        Console.error("the end of the run of \"\(name)\" may not be recorded: \(failure)")
    }

    /// The outcome of a job for its history.
    func outcome(ofJob end: CommandEnd, _ held: HeldLocks) -> HoldRecord.Outcome {
        if !end.wasProtected { return HoldRecord.Outcome(held.main?.state.lossReason ?? .expired) }
        return invocation.job.atLeastOnce && end.wasAskedToYield ? .interrupted : .ended(code: code(ofJob: end))
    }

    /// A command that got a signal to end has not done its work, even if it ended well.
    func wasInterrupted(job end: CommandEnd) -> Bool {
        end.wasOrdered || end.wasAskedToEnd || invocation.job.atLeastOnce && end.wasAskedToYield
    }

    private func code(ofJob end: CommandEnd) -> Int32 {
        end.exit.exitCode == 0 && wasInterrupted(job: end) ? DLockExit.lost : end.exit.exitCode
    }

    /// Releases the locks, if any, and says that the slot has its run.
    ///
    /// - Returns: The exit code.
    func skip(after run: OnceRun, _ held: HeldLocks?) async -> Int32 {
        await held?.release()
        if held == nil, run.isUnderWay, await requester.alerts(of: name) { return DLockExit.conflict }
        let report = OnceReport(name: name, run: run)
        if !request.quiet { Console.error(report.text) }
        return invocation.job.alreadyDoneExitCode ?? report.exitCode
    }
}
