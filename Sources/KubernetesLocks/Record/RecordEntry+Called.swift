import DistributedLocks

extension RecordEntry {
    /// No heartbeat gives a waiter less.
    static let shortestWaiterLifetime = Duration.seconds(15)

    /// Whether a roll call has shortened the lifetime of this waiter, so that it has to send a heartbeat now.
    var isCalled: Bool { state == .waiting && lifetime < Self.shortestWaiterLifetime }
}
