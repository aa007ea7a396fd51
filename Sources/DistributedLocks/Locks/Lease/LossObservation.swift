/// An action that waits for the loss of a lease; see ``Lease/onLoss(_:)``.
public struct LossObservation: Sendable {
    struct Observer {
        weak let record: LeaseRecord?
        let number: Int
    }

    let observers: [Observer]

    /// Ends the observation. The action is no longer called, unless a call has begun already.
    public func cancel() {
        for observer in observers { observer.record?.stopObserving(observer.number) }
    }
}
