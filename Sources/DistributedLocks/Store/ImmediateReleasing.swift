/// The facet of a store whose release never suspends. No cancellation can stop such a release, so it needs no task.
protocol ImmediateReleasing: LockStore {
    /// Does what ``LockStore/release(_:)`` does.
    func releaseNow(_ claim: LockClaim) throws -> ClaimRemoval
}
