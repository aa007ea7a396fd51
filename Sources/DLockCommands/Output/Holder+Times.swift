import DistributedLocks

/// The ages of a lock's holder or waiter, for display. Its times come from the clock of its own machine, so they may
/// lie after `now`, which is read on this one.
extension Holder {
    /// How long the holder has held the lock; `nil` for a waiter, or if that is not known or lies in the future.
    func timeHeld(at now: UnixTime) -> Duration? { heldSince.flatMap { now.age(of: $0) } }

    /// How long the waiter has waited, or the holder before it got the lock; `nil` if that is not known.
    func timeWaited(at now: UnixTime) -> Duration? { waitingSince.flatMap { (heldSince ?? now).age(of: $0) } }
}
