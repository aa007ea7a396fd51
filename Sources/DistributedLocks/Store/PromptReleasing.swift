/// A store that can release a held claim (one request for a lock) without starting a task. No cancellation can stop
/// such a release. It is a fast path: the store may decline, and the caller then uses the ordinary async release.
package protocol PromptReleasing: AnyObject, LockStore {
    /// Makes one attempt at ``LockStore/release(_:)``, without blocking.
    ///
    /// - Parameters:
    ///   - claim: The claim.
    ///   - report: Called once, on any thread, perhaps before this function returns. It must not block.
    func release(_ claim: LockClaim, reportingTo report: @escaping @Sendable (PromptRelease) -> Void)
}

/// How the attempt of a ``PromptReleasing`` store has ended.
package enum PromptRelease: Sendable {
    /// The store has carried out the release, and says whether it found the claim.
    case answered(ClaimRemoval)
    /// The claim is still in the store as it was: this case needs ``LockStore/release(_:)``.
    case declined
    /// The claim may be gone or not.
    case failed(any Error)
}
