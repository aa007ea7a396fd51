import DistributedLocks

/// What a command says when it does not get its locks.
extension Requester {
    /// Prints an error, unless the user expects it. Returns the exit code.
    func report(_ error: any Error) async -> Int32 {
        switch error {
        case let error as LockError:
            return await report(lockError: error)
        case let error as SupersededError:
            if !request.quiet { error.report() }
            return request.sequence.exitCode ?? 0
        default:
            Console.error("\(error)")
            return (error as? any ExitingError)?.exitCode ?? 1
        }
    }

    private func report(lockError error: LockError) async -> Int32 {
        switch error {
        case .busy(let name, let contention), .timedOut(let name, _, let contention):
            if await alerts(of: name, knownHolders: contention.holders) { return DLockExit.conflict }
            if !request.quiet || error.restartGrace != nil {
                Console.error(error.description + (await leaseEnd(of: name)))
            }
        default:
            Console.error(error.description)
        }
        return DLockExit.code(for: error, conflict: request.conflictExitCode)
    }

    /// Reports a holder that is older than `--alert-after`, even with `--quiet`. Returns whether there is one.
    func alerts(of name: LockName, knownHolders: [Holder] = []) async -> Bool {
        guard let limit = request.alertAfter else { return false }
        var holders = knownHolders
        if holders.isEmpty || request.pool.isGiven, let status = await service.statusForMessage(of: name) {
            holders = status.holders.filter(isInTheWay).map(\.holder)
        }
        guard let alert = HolderAlert(name, holders: holders, limit: limit, at: clock.wallClock.now) else {
            return false
        }
        Console.error(alert.description)
        return true
    }

    /// `false` for the holder of a resource that this run has not asked for.
    private func isInTheWay(_ holder: LockStatus.Participant) -> Bool {
        guard request.pool.isGiven, let resource = holder.resource else { return true }
        return request.pool.resources.contains(resource)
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
