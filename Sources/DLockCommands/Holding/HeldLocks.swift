import DistributedLocks

/// The locks of a request, from their grant until their release.
struct HeldLocks: Sendable {
    let leases: LeaseGroup
    let requester: CommandRequester
    let limits: HoldLimits
    /// The signals that end a wait for the store; `nil` if none does.
    let signals: SignalSource?
    /// Whether they are those of `--lease`, which stay held afterwards.
    var isBorrowed = false

    var request: Request { requester.request }
    /// The lease of the name that the command line has first.
    var main: Lease? { leases[request.name] }

    /// How the locks are given back if this process dies once there has been work; `nil` if they are not.
    var lockReturn: LockReturn? {
        isBorrowed || request.holdAtLeast != nil ? nil : requester.lockReturn(leases)
    }

    /// `--hold-at-most` counts from this call.
    func makeWatch() -> LossWatch {
        LossWatch(
            leases: leases,
            holdAtMost: limits.holdAtMost,
            killAfter: limits.explicitKillAfter,
            clock: requester.clock
        )
    }

    /// Releases the locks. Prints an error for each one that may stay locked.
    ///
    /// - Returns: The results, in the order of the leases.
    @discardableResult
    func release() async -> [Lease.ReleaseResult] {
        let names = leases.leases.map { "\"\($0.name)\"" }.joined(separator: ", ")
        let results = await waitingForStore(to: "release \(names)") { await leases.releaseThroughOutage() }
        for (lease, result) in zip(leases.leases, results) where result == .pending {
            // Without a lease the lock ends with this process.
            guard lease.validUntil != nil else { continue }
            let reason = (lease.releaseFailure ?? lease.renewalFailure)?.description ?? "the store has not answered"
            Console.error("\"\(lease.name)\" may stay locked until its lease ends; the release has failed: \(reason)")
        }
        return results
    }

    /// Runs work that retries during an outage. Says so if it takes long, and cancels it when a signal asks this
    /// process to end. That signal also ends all later waits.
    func waitingForStore<Value: Sendable>(
        to purpose: String,
        _ work: @escaping @Sendable () async -> Value
    ) async -> Value {
        guard leases.validUntil != nil else { return await work() }
        let notice = Task {
            try await requester.clock.sleep(for: CommandRequester.silentWait)
            // The guard has ended with the command.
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
