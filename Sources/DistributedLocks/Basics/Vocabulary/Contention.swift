/// The reason why a lock was not granted: its holders and earlier waiters.
public struct Contention: Hashable, Sendable {
    /// How the requesting task itself holds the name.
    public enum CallerHold: Hashable, Sendable {
        /// The task holds the name already, and the lock is not re-entrant.
        case notReentrant
        /// The lock is re-entrant, but the call always acquires a new lease: `acquire`, `tryAcquire`, `once`, or a call
        /// with a sequence number.
        case unscoped
        /// The task holds the name as a reader, and requested it exclusively: it would wait for itself. See
        /// ``Lease/tryUpgrade()``.
        case upgrade
        /// The task holds the name in another mode, which does not cover the requested one.
        case otherMode
    }

    /// A deadlock of the requesting task and another holder, which wait for each other.
    public struct Deadlock: Hashable, Sendable {
        /// A lock that the requesting task holds.
        public var name: LockName
        /// The client that waits for that lock, and holds the requested one.
        public var holder: Holder

        /// Describes a deadlock.
        public init(name: LockName, holder: Holder) {
            (self.name, self.holder) = (name, holder)
        }
    }

    /// The holders at the time of the answer; empty if the store does not know them.
    public var holders: [Holder]
    /// How many waiters were ahead in the queue; `nil` if the store has no queue or does not know. PostgreSQL
    /// may stop counting at 256.
    public var ahead: Int?
    /// Set if the requesting task, or a task that it was started in, holds the name already: it waited for itself.
    public var heldByCaller: CallerHold?
    /// Set if a holder waited for a lock of the requesting task, so that neither could continue. The core notices this
    /// for tasks that wait inside the body of a scoped lock, such as ``DistributedLock/withLock(timeout:_:)``.
    ///
    /// If both bodies wait in their own tasks and without a timeout, the deadlock is certain. The younger request then
    /// fails with ``LockError/busy(_:_:)`` after a second or two, and the other one continues once that task has
    /// released its locks. Any other deadlock is only logged, since a timeout or the end of a body may resolve it.
    /// Locks that are always acquired in one order, or together (``LockGroup``), cannot deadlock.
    public var deadlock: Deadlock?
    /// When the answer arrived, by the wall clock of ``LockConfiguration/wallClock``: ages of holders are counted to
    /// it. The core sets it; stores leave it `nil`.
    public var observedAt: UnixTime?

    /// Describes a contention.
    public init(
        holders: [Holder] = [],
        ahead: Int? = nil,
        heldByCaller: CallerHold? = nil,
        observedAt: UnixTime? = nil
    ) {
        self.holders = holders
        self.ahead = ahead
        self.heldByCaller = heldByCaller
        self.observedAt = observedAt
    }
}

extension Contention.Deadlock: CustomStringConvertible {
    /// For example `web-3 (pid 8123) waits for "orders", which this task holds`.
    public var description: String { printable("\(holder) waits for \"\(name)\", which this task holds") }
}

extension Contention.CallerHold: CustomStringConvertible {
    /// For example `this task holds it already, and re-entrancy is off (see LockOptions.reentrant)`.
    public var description: String {
        switch self {
        case .notReentrant: "this task holds it already, and re-entrancy is off (see LockOptions.reentrant)"
        case .unscoped:
            "this task holds it already, and acquire, once and calls with a sequence number are never re-entrant"
        case .upgrade: "this task holds it as a reader: release it first, or see Lease.tryUpgrade()"
        case .otherMode: "this task holds it already, in a mode that does not cover this one: release it first"
        }
    }
}
