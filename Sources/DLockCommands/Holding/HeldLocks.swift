import DistributedLocks

/// The locks under which `dlock` runs a command or a script (the "work"), from their grant until their release.
///
/// The release is retried through an outage of the store, and the user is told of each lock that may stay locked.
struct HeldLocks: Sendable {
    let leases: LeaseGroup
    let requester: CommandRequester
    let limits: HoldLimits
    /// The signals that end a wait for the store; `nil` if none does.
    let signals: SignalSource?
    /// Whether the leases come from an earlier `dlock acquire`, through `--lease`, and therefore stay held after the
    /// work.
    var isBorrowed = false

    var request: Request { requester.request }
    /// The lease of the name that the command line has first.
    var main: Lease? { leases[request.name] }

    /// The `dlock release` command that releases the locks if this process dies after the work has begun. `nil` if they
    /// must stay held (`--lease`, `--hold-at-least`), or end with this process anyway.
    var lockReturn: LockReturn? {
        isBorrowed || request.holdAtLeast != nil ? nil : requester.lockReturn(leases)
    }

    /// Makes the watch that ends the work on a loss. `--hold-at-most` counts from this call.
    func makeWatch() -> LossWatch {
        LossWatch(
            leases: leases,
            holdAtMost: limits.holdAtMost,
            killAfter: limits.explicitKillAfter,
            clock: requester.clock
        )
    }

    /// Releases the locks. Prints an error for each one that may stay locked. The exit code of `dlock` is still that of
    /// the command.
    ///
    /// - Returns: The results, in the order of the leases.
    @discardableResult
    func release() async -> [Lease.ReleaseResult] {
        let names = leases.leases.map { "\"\($0.name)\"" }.joined(separator: ", ")
        let results = await waitingForStore(to: "release \(names)") { await leases.releaseThroughOutage() }
        for (lease, result) in zip(leases.leases, results) where result == .pending {
            // A lock without an expiry, such as a file lock, ends with this process.
            guard lease.validUntil != nil else { continue }
            let reason = (lease.releaseFailure ?? lease.renewalFailure)?.description ?? "the store has not answered"
            Console.error("\"\(lease.name)\" may stay locked until its lease ends; the release has failed: \(reason)")
        }
        return results
    }

    /// Runs work that retries during an outage. Prints a notice if the work takes long, and cancels it when a signal
    /// asks this process to end. That signal also ends all later waits.
    func waitingForStore<Value: Sendable>(
        to purpose: String,
        _ work: @escaping @Sendable () async -> Value
    ) async -> Value {
        guard leases.validUntil != nil else { return await work() }
        let notice = Task {
            try await requester.clock.sleep(for: CommandRequester.silentWait)
            // The guard process, which would release the locks if this one were killed, has ended with the command.
            // Start an heir: a process that does the same during this wait.
            if let lockReturn { requester.heir.appoint(lockReturn) }
            let advice = signals == nil ? "" : "; a signal ends the wait"
            if !request.quiet { Console.error("waiting for the store to \(purpose)\(advice)") }
        }
        let task = Task { await work() }
        let signal = await signals?.interrupting { await task.resultPassingCancellation }.signal
        let value = await task.value
        notice.cancel()
        _ = await notice.result
        if let signal { signals?.deliver(signal) }
        return value
    }
}
