extension Lease {
    /// A body has returned, and the release that this may have begun is not awaited yet.
    struct BodyEnd {
        fileprivate let lease: Lease
        /// The state at the end of the body.
        fileprivate let state: LeaseState
        fileprivate let change: LeaseRecord.Change
        /// Whether the service is closed, and has left its store open for this body.
        fileprivate let closesStore: Bool

        /// Waits for the release, if this was the last body under the lease.
        ///
        /// - Returns: The loss of the lease while the body relied on it.
        @inline(__always)
        func finish() async -> LockError? {
            let keeper = lease.keeper
            let result = await keeper.result(ofRelease: change, lease.record)
            if closesStore { await keeper.usage.closeStore(afterReleasesUntil: keeper.cleanupDeadline) }
            if let reason = state.lossReason { return .lost(lease.name, reason) }
            // Releasing the lease inside the body is the body's own decision.
            if case .alreadyLost(let reason) = result, state != .released { return .lost(lease.name, reason) }
            return nil
        }
    }

    /// The first body begins. The claim stays in the store until the last body has called ``endBody()``.
    func beginBody(_ form: BodyForm) {
        keeper.usage.bodies.begin()
        record.beginBody(form)
    }

    /// A re-entrant body begins, if the lease is still valid, and still covers `mode`.
    func joinBody(in mode: LockMode) -> Bool {
        // Another body runs under a lease that can be joined, so closing cannot have overlooked this one.
        record.joinBody(in: mode, at: keeper.clock.now) { keeper.usage.bodies.begin() }
    }

    /// Why the lock no longer protects the work under this lease. Closing is no reason while it keeps the lock for a
    /// body.
    var lossOfProtection: LossReason? {
        guard let reason = state.lossReason else { return nil }
        return reason == .closed && isKept ? entry?.lossOfProtection : reason
    }

    /// Whether the claim is still renewed, and has not expired.
    private var isKept: Bool {
        var isKept = false
        keeper.handle(record) { machine, now in
            let hasExpired = machine.end.map { $0 <= now } ?? false
            isKept = !machine.hasEnded && !hasExpired
            return []
        }
        return isKept
    }

    /// A body has returned. The last one releases the lease.
    @inline(__always)
    func endBody() -> BodyEnd {
        let state = state
        let change = keeper.handle(record, onCallersThread: true) { machine, now in machine.endBody(at: now) }
        return BodyEnd(lease: self, state: state, change: change, closesStore: keeper.usage.bodyEnded())
    }
}

extension LeaseGroup {
    /// A body under all these leases has returned. All releases are sent before the first answer is awaited.
    ///
    /// - Returns: The first loss while the body ran.
    func endBody() async -> LockError? {
        let ends = leases.reversed().map { $0.endBody() }
        var firstLoss: LockError?
        for end in ends.reversed() {
            let loss = await end.finish()
            firstLoss = firstLoss ?? loss
        }
        return firstLoss
    }
}
