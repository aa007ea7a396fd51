extension Lease {
    /// The result of a release, as far as the client knows it.
    public enum ReleaseResult: Hashable, Sendable {
        /// The store has given the name to the next waiter, or the name is free.
        case released
        /// The lease was lost before it was released; work under it may have run beside another holder.
        case alreadyLost(LossReason)
        /// `holdAtLeast` has not passed: the name stays locked until then. The store frees it by itself, or, if it
        /// cannot do that, this process frees it in the background. Also the result of a release that has to wait
        /// until a body has returned; see ``Lease/release()``.
        case deferred
        /// The store has not confirmed the release in time, or has refused it; a warning in the log has the reason.
        /// During an outage the release continues in the background until the store no longer holds the claim.
        case pending
    }
}
