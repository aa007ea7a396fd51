import DistributedLocks

/// The ages of a holder or waiter. Its times come from the clock of its own machine, so they may contradict `now`.
extension Holder {
    /// How long the holder has held the lock; `nil` for a waiter, or if that is not known or lies in the future.
    func timeHeld(at now: UnixTime) -> Duration? { heldSince.flatMap { now.age(of: $0) } }

    /// How long the waiter has waited, or the holder before it got the lock; `nil` if that is not known.
    func timeWaited(at now: UnixTime) -> Duration? { waitingSince.flatMap { (heldSince ?? now).age(of: $0) } }
}
