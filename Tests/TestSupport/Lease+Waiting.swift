package import DistributedLocks

extension Lease {
    /// Waits until the lease is held, and no renewal fails or is overdue.
    ///
    /// A lease that has outlasted a fault is unconfirmed until its next renewal, if one was due during the fault. That
    /// depends on how fast the machine is. A lease that was lost is never held again.
    ///
    /// - Throws: ``TimedOut``.
    package func waitUntilConfirmed() async throws {
        try await waitUntil("a confirmed lease", details: { "(it is \(state))" }) { state == .held }
    }
}
