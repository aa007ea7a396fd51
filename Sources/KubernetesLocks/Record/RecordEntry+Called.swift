import DistributedLocks

// How a waiter recognizes a roll call, in which another client asks it to prove that it is alive; see `RollCall`. The
// record has no flag for that: the caller sets a lifetime that is shorter than any heartbeat would.
extension RecordEntry {
    /// The shortest lifetime that a heartbeat sets: three intervals of 5 s.
    static let shortestWaiterLifetime = Duration.seconds(15)

    /// Whether a roll call has shortened the lifetime of this waiter, so that it has to send a heartbeat now.
    var isCalled: Bool { state == .waiting && lifetime < Self.shortestWaiterLifetime }
}
