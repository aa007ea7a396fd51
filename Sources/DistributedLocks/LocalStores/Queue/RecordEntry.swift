/// A claim in a ``LockRecord``.
package struct RecordEntry: Hashable, Sendable {
    package enum State: String, Sendable {
        case waiting
        /// Its turn has come. It has to accept with a write of its own, since it may be dead.
        case offered
        case held
        /// Released, and kept until it expires.
        case deferred
        /// Another library has overwritten it. It cannot be renewed, and still excludes others.
        case ousted
        /// The holder of another library.
        case foreign
    }

    /// Identifies the write from which the lifetime counts.
    package struct Stamp: Hashable, Sendable {
        package let write: UInt64
        /// An upper bound of the server's clock when that write was sent.
        package let time: UnixTime?

        package init(write: UInt64, time: UnixTime?) { (self.write, self.time) = (write, time) }
    }

    package let owner: OwnerID
    package var mode: LockMode
    package var holder: Holder
    package var state = State.waiting
    /// The client to wake.
    package var client: UInt64 = 0
    /// Waiters are sorted by it.
    package var place: Int64 = 0
    package var stamp = Stamp(write: 0, time: nil)
    package var lifetime = Duration.zero
    package var token = FencingToken(rawValue: 0)
    /// The fields of newer versions.
    package var unknown: [String] = []

    package init(_ owner: OwnerID, _ mode: LockMode, _ holder: Holder) {
        (self.owner, self.mode, self.holder) = (owner, mode, holder)
    }

    /// Whether work may run under it, so that exclusion depends on its expiry.
    package var isWorking: Bool { state == .held || state == .ousted || state == .foreign }
    /// Whether its client still waits.
    package var isQueued: Bool { state == .waiting || state == .offered }
}
