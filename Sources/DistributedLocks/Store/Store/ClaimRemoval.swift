/// The state in which a release found the claim.
public enum ClaimRemoval: Hashable, Sendable {
    /// The claim was held, or queued, and is gone now.
    case removed
    /// The store does not hold the claim.
    case notFound
}
