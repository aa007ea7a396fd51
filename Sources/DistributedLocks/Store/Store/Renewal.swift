/// One lease that is due for renewal.
public struct RenewalRequest: Sendable {
    /// The claim that is held.
    public let claim: LockClaim
    /// The requested time to live, counted from now.
    public let ttl: Duration
    /// For an attach: whether the claim stays held when the store closes.
    package var isBorrowed = false
    /// When the lease of a running holder ends without this renewal.
    package var deadline: LeaseClock.Instant?
    /// Whether the lease has to last without a process from now on; see ``DurableWrite``.
    package var isDurable = false
    /// The token of a detached writer, as the store knows it. A server that has lost its upgrade has a lower one.
    package var writerToken: FencingToken?

    /// Makes a request.
    public init(claim: LockClaim, ttl: Duration) {
        self.claim = claim
        self.ttl = ttl
    }
}

/// The answer of a store to a ``RenewalRequest``.
public enum Renewal: Sendable {
    /// Still held; see ``Grant/Validity/until(_:)`` for how the deadline is computed.
    case confirmed(Grant.Validity)
    /// The store knows that the claim is no longer held. It must not be reacquired.
    case refused(LossReason)
    /// It is not known whether the renewal took effect; the lease counts until its last confirmed deadline.
    case unknown(LockError)
}
