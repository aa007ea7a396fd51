/// The signals by which a store tells the holder of a lock that the lock is lost, or that another client waits for it.
///
/// The store keeps them with its record of the claim (the request for the lock), and puts the same objects into the
/// grant, its answer to that request. The holder listens to them there.
@usableFromInline package struct HolderSignals: Sendable {
    package let loss: LossSignal
    /// `nil` if the store does not notice waiters.
    package let contention: ContentionSignal?

    /// Makes signals that have not been raised.
    package init(noticingWaiters: Bool) {
        loss = LossSignal()
        contention = noticingWaiters ? ContentionSignal() : nil
    }

    /// Shares the signals of a grant that was already handed out, which makes them only on demand.
    init(_ source: some GrantSignalSource) {
        loss = source.lossSignal
        contention = source.contentionSignal
    }

    /// A grant with these signals.
    package func grant(_ claim: LockClaim, _ token: FencingToken, _ validity: Grant.Validity) -> Grant {
        Grant(claim: claim, token: token, validity: validity, lossSignal: loss, contentionSignal: contention)
    }
}
