/// Delivers the outcome of a wait to the tasks of this process that wait for one claim.
package typealias WaitSlot<Granted: Sendable> = Latch<WaitOutcome<Granted>>

/// How the wait of a claim (one request for a lock) in a store's queue has ended. `Granted` is what the store knows of
/// the grant.
package enum WaitOutcome<Granted: Sendable>: Sendable {
    case granted(Granted)
    /// The claim has lost its place in the queue: the request has to be repeated.
    case again
    /// The wait limit has passed; `Contention` says who is in the way. Indirect, since it is much larger than the other
    /// cases.
    indirect case outOfTime(Contention)
    /// The acquire throws this error.
    case failed(any Error)

    /// The claim was released while it waited.
    package static var withdrawn: Self { .failed(CancellationError()) }

    /// The store has been closed.
    package static func closed(_ store: String) -> Self { .failed(LockError.closed(store: store)) }
}
