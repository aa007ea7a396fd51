import DistributedLocks

/// A change that a ``LeaseWriter`` has taken.
struct SubmittedChange<Value: Sendable>: Sendable {
    let latch: Latch<LeaseChange<Value>.Outcome>
    /// Ends the change, unless it has ended. A write may still be in flight.
    let cancel: @Sendable () -> Void

    /// Waits for the end. The cancellation of the task cancels the change.
    func outcome(interruptedBy interruption: Interruption? = nil) async -> LeaseChange<Value>.Outcome {
        if let interruption {
            _ = try? await interruption.value(of: latch)
        } else {
            _ = try? await latch.value()
        }
        while true {
            if let outcome = latch.current { return outcome }
            cancel()
            // Another thread may be delivering it.
            _ = await latch.value(for: latch.enter())
        }
    }
}
