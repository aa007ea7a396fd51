import DistributedLocks

/// The caller's handle for a change that it has submitted to a ``LeaseWriter``.
///
/// The caller always gets an outcome, even after a cancellation: only that tells whether the change may be stored.
struct SubmittedChange<Value: Sendable>: Sendable {
    let latch: Latch<LeaseChange<Value>.Outcome>
    /// Ends the change if it is still pending. Its write may still be in flight.
    let cancel: @Sendable () -> Void

    /// Waits until the change has ended. A cancellation of the task, or the interruption, cancels the change.
    func outcome(interruptedBy interruption: Interruption? = nil) async -> LeaseChange<Value>.Outcome {
        if let interruption {
            _ = try? await interruption.value(of: latch)
        } else {
            _ = try? await latch.value()
        }
        while true {
            if let outcome = latch.current { return outcome }
            cancel()
            // The change has ended, but another thread may still be delivering its outcome.
            _ = await latch.value(for: latch.enter())
        }
    }
}
