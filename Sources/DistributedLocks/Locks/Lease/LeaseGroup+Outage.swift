// Releases that wait through an outage of the store. A process that is about to exit needs them, since it cannot retry
// in the background.
//
// A `LeaseGroup` has the leases of locks that were acquired together. A lease's `keeper` renews and releases it in the
// background, and its `record` has its state.

extension LeaseGroup {
    /// Releases the locks like ``release()``, but waits for the store until ``OutagePolicy/releaseDeadline(of:)``.
    ///
    /// After ``LockConfiguration/releaseTimeout`` a refusal, or a cancellation, ends the wait.
    ///
    /// - Returns: The results, in the order of ``leases``. See ``Lease/releaseFailure`` for one that is pending.
    package func releaseThroughOutage() async -> [Lease.ReleaseResult] {
        // All releases begin before the first wait, so that their waits overlap.
        let waits = leases.reversed().map { lease in
            let keeper = lease.keeper
            let change = keeper.beginRelease(lease.record)
            return (lease: lease, change: change, deadline: keeper.outages.releaseDeadline(of: lease.record))
        }
        var results: [Lease.ReleaseResult] = []
        for (lease, change, deadline) in waits.reversed() {
            let (keeper, record) = (lease.keeper, lease.record)
            if let result = record.result(after: change) {
                results.append(result)
                continue
            }
            let result = await keeper.value(of: record.released, from: change.now, until: deadline) {
                record.releaseFailure.map(keeper.outages.isOutage) ?? true
            }
            results.append(result ?? .pending)
        }
        return results
    }
}

extension Lease {
    /// The error of the last renewal; `nil` if that was confirmed.
    package var renewalFailure: LockError? { record.renewalFailure }

    /// The error of the last attempt to release that has failed.
    package var releaseFailure: LockError? { record.releaseFailure }
}

extension LeaseKeeper {
    /// How often a long wait checks whether it is to go on.
    private static let checkInterval = Duration.milliseconds(100)

    /// Waits for the value of `latch`: in any case for ``LockConfiguration/releaseTimeout`` from `start`, and then
    /// until `deadline`, while the task is not cancelled and `isWorthwhile` holds. Returns `nil` if the wait ends
    /// without one.
    func value<Value: Sendable>(
        of latch: Latch<Value>,
        from start: LeaseClock.Instant,
        until deadline: LeaseClock.Instant,
        while isWorthwhile: () -> Bool = { true }
    ) async -> Value? {
        var next = start.advanced(by: configuration.releaseTimeout)
        while true {
            if let value = await value(of: latch, until: next) { return value }
            guard clock.now < deadline, !Task.isCancelled, isWorthwhile() else { return nil }
            next = min(deadline, clock.now.advanced(by: Self.checkInterval))
        }
    }
}
