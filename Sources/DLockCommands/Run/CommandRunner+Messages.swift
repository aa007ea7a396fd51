import DistributedLocks

/// What only the store can tell about a lock that is not free.
extension CommandRunner {
    /// Warns of a `dlock` that waits for a lock that is held around it: it waits for its own parent.
    func warnOfNesting() async {
        guard request.leases.isEmpty, !request.shared, request.permits == nil, !request.noWait else { return }
        await nesting.warn(ofWaitingFor: [name] + request.also, in: service)
    }

    /// Prints an error, unless it is a conflict that the user expects. Returns the exit code.
    func report(_ error: LockError) async -> Int32 {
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

extension LockService {
    /// A status that only a message needs; `nil` if the store does not tell it within 5 s.
    func statusForMessage(of name: LockName) async -> LockStatus? {
        let asking = Task { try await status(of: name) }
        let limit = Task { [clock] in
            try await clock.sleep(for: .seconds(5))
            asking.cancel()
        }
        defer { limit.cancel() }
        return try? await withTaskCancellationHandler {
            try await asking.value
        } onCancel: {
            asking.cancel()
        }
    }
}
