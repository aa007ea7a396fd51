import DistributedLocks

extension CommandRunner {
    /// Runs the command whenever this process leads, until the policy or a signal ends it.
    func lead() async -> ChildExit {
        let isOnTerminal = Terminal.controlling() != nil
        // A reload on all machines is for the command of the leader, and leaves the candidates where they are.
        signals.outlivesHangUp = !isOnTerminal
        return await finish {
            let reporting = Task { await candidacy?.report(on: service) }
            defer { reporting.cancel() }
            var lastError: String?
            var pause = RestartPause()
            while true {
                let start = clock.now
                // Never more than one attempt a second, whether the store fails or the command.
                var nextStart = start.advanced(by: RestartPause.shortest)
                do {
                    let (end, cause) = try await holdAndRun()
                    lastError = nil
                    // Without a terminal no user has ended the command there, whatever signal it died of.
                    let isByItself = cause == .command || cause == .interrupted && !isOnTerminal
                    guard goesOn(after: isByItself ? .command : cause) else { return end }
                    if isByItself {
                        let time = pause.next(afterFailure: end.exitCode != 0, lasting: start.duration(to: clock.now))
                        nextStart = start.advanced(by: time)
                        if end.exitCode != 0 { report(failure: end.exitCode, until: nextStart) }
                    }
                } catch let error as LockError where error.isTemporary {
                    if lastError != error.description { Console.error("\(error); retrying") }
                    lastError = error.description
                }
                let (_, signal) = await signals.interrupting { [clock] in try await clock.sleep(until: nextStart) }
                if let signal { return .signalled(signal) }
            }
        }
    }

    /// Says that the command has failed, and when this machine campaigns again.
    private func report(failure code: Int32, until nextStart: LeaseClock.Instant) {
        let rest = clock.now.duration(to: nextStart)
        let time = rest > .seconds(1) ? "in \(rest.ageText)" : "at once"
        Console.error("the command has failed with exit code \(code); campaigning again \(time)")
    }

    /// Whether to campaign again. With `--restart always`, a command that handles Ctrl-C and exits with 0 has ended by
    /// itself, and is restarted. A second Ctrl-C ends `dlock`.
    private func goesOn(after cause: Cause) -> Bool {
        guard !signals.hasBeenAskedToEnd else { return false }
        return switch (cause, invocation.restart) {
        case (.interrupted, _), (_, .never): false
        case (.loss, .onLoss), (.loss, .always), (.command, .always): true
        case (.command, .onLoss): false
        }
    }
}
