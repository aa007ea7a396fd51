import DistributedLocks

/// The message and the exit code of a command that does not get its locks.
///
/// `--quiet` hides the expected outcomes, such as a busy lock, but not those that need the user's action. An
/// "enclosing" `dlock` is one whose command has started this process.
extension CommandRequester {
    /// Prints an error, unless the user expects it. Returns the exit code.
    func report(_ error: any Error) async -> Int32 {
        switch error {
        case let error as LockError:
            return await report(lockError: error)
        // A run with a higher `--sequence` has made this one obsolete.
        case let error as SupersededError:
            if !request.quiet { error.report() }
            return request.sequence.exitCode ?? (error.hasSteppedAside ? 0 : DLockExit.conflict)
        default:
            Console.error("\(error)")
            return (error as? any ExitingError)?.exitCode ?? 1
        }
    }

    private func report(lockError error: LockError) async -> Int32 {
        switch error {
        case .busy(let name, let contention), .timedOut(let name, _, let contention):
            // Also with --quiet: no later run would get the lock either.
            let isNested = await nesting.parentBlocks(request, on: name, in: service)
            if isNested {
                Console.error("\(error); an enclosing dlock holds it, so take the lock only once, in the stricter mode")
            }
            if await alerts(of: name, knownHolders: contention.holders, also: request.names) {
                return DLockExit.conflict
            }
            if !isNested, !request.quiet {
                Console.error(error.description + (await leaseEnd(of: name)))
            }
        case .denied:
            Console.error(error.description + (choice.passwordAdvice.map { "; \($0)" } ?? ""))
        default:
            Console.error(error.description)
        }
        return DLockExit.code(for: error, conflict: request.conflictExitCode)
    }

    /// Reports a holder or waiter that has blocked the request for longer than `--alert-after`, even with `--quiet`.
    /// Returns whether there was one.
    ///
    /// `refused` is the lock at which the request gave up, `knownHolders` are those that the refusal has named, and
    /// `others` the request's further locks. The status is read only where the refusal does not tell enough.
    func alerts(of refused: LockName, knownHolders: [Holder] = [], also others: [LockName] = []) async -> Bool {
        guard let limit = request.alertAfter else { return false }
        func alerts(_ name: LockName, _ holders: [Holder], areWaiters: Bool = false) -> Bool {
            let alert = HolderAlert(
                name,
                holders: holders,
                areWaiters: areWaiters,
                limit: limit,
                at: clock.wallClock.now
            )
            if let alert { Console.error(alert.description) }
            return alert != nil
        }

        var names = others.filter { $0 != refused }
        if knownHolders.isEmpty || request.pool.isGiven {
            names.insert(refused, at: 0)
        } else if alerts(refused, knownHolders) {
            return true
        }
        for name in names {
            guard let status = await service.statusForMessage(of: name) else { return alerts(refused, knownHolders) }
            let blockers = Blockers(of: request, in: status, isRefused: name == refused)
            if alerts(name, blockers.holders.map(\.holder)) { return true }
            if alerts(name, blockers.waiters.map(\.holder), areWaiters: true) { return true }
        }
        return false
    }

    /// Says when the lease of a holder ends, if it is longer than usual: after `--hold-at-least` the holder's process
    /// has ended, and the lock is free when its lease ends.
    private func leaseEnd(of name: LockName) async -> String {
        let usual = request.ttl ?? LockConfiguration().ttl
        guard let remaining = await service.statusForMessage(of: name)?.holders.compactMap(\.remaining).max(),
            remaining > usual
        else { return "" }
        return "; its lease ends in \(remaining.shortText)"
    }
}
