/// The signals by which a store reaches the holder of a claim.
@usableFromInline package struct HolderSignals: Sendable {
    package let loss: LossSignal
    /// `nil` if the store does not notice waiters.
    package let contention: ContentionSignal?

    /// Makes signals that have not been raised.
    package init(noticingWaiters: Bool) {
        loss = LossSignal()
        contention = noticingWaiters ? ContentionSignal() : nil
    }

    init(_ source: some GrantSignalSource) {
        loss = source.lossSignal
        contention = source.contentionSignal
    }

    /// A grant with these signals.
    package func grant(_ claim: LockClaim, _ token: FencingToken, _ validity: Grant.Validity) -> Grant {
        Grant(claim: claim, token: token, validity: validity, lossSignal: loss, contentionSignal: contention)
    }
}
