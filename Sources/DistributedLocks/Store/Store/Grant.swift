/// A claim that a store has granted.
public struct Grant: Sendable {
    /// How long a grant is valid without a renewal.
    public enum Validity: Hashable, Sendable {
        /// Until it is released, or its process or session ends.
        case unlimited
        /// Until `deadline`, unless renewed.
        ///
        /// The store computes the deadline with ``LeaseTerm/deadline(confirmedBySending:)``, from the instant just
        /// *before* it sent the request that the server confirmed; never from the arrival of the reply.
        case until(LeaseClock.Instant)
    }

    /// The claim that is held.
    public let claim: LockClaim
    /// The fencing token: larger than that of every earlier grant of the same name.
    public private(set) var token: FencingToken
    /// How long the grant is valid.
    public let validity: Validity
    /// The signal through which the store reports the loss of the claim, if the store can notice it by itself.
    public var lossSignal: LossSignal? { signals.loss }
    /// The signal through which the store reports that another claim waits for the name, if the store can notice that.
    public var contentionSignal: ContentionSignal? { signals.contention }
    let signals: GrantSignals

    /// Makes a grant.
    public init(
        claim: LockClaim,
        token: FencingToken,
        validity: Validity,
        lossSignal: LossSignal? = nil,
        contentionSignal: ContentionSignal? = nil
    ) {
        self.claim = claim
        self.token = token
        self.validity = validity
        signals = .given(lossSignal, contentionSignal)
    }

    package init(claim: LockClaim, token: FencingToken, validity: Validity, signals source: any GrantSignalSource) {
        self.claim = claim
        self.token = token
        self.validity = validity
        signals = .onDemand(source)
    }
}
