import DistributedLocks

/// Each participant's times come from the clock of its machine, so that they may contradict each other.
extension Holder {
    /// How long the holder has held the lock; `nil` for a waiter, or if that is not known or lies in the future.
    func timeHeld(at now: UnixTime) -> Duration? { heldSince.flatMap { now.age(of: $0) } }

    /// How long the waiter has waited, or the holder before it got the lock; `nil` if that is not known.
    func timeWaited(at now: UnixTime) -> Duration? { waitingSince.flatMap { (heldSince ?? now).age(of: $0) } }
}
