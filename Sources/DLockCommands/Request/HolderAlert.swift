import DistributedLocks

/// The warning of `--alert-after`: the client that keeps a request from its lock has been there for longer than the
/// limit, and may hang.
///
/// That client is a holder, or a waiter of a pool (a set of resources, such as GPUs) that stays in the queue although
/// resources are free. The caller decides who blocks the request (``Blockers``), and this type only compares the ages.
///
/// The age is measured by this machine's clock. A holder without a known age, such as another library's on Redis,
/// raises no alert. A holder's purpose is unknown, so one that has a resource for maintenance raises it too.
struct HolderAlert: CustomStringConvertible {
    private let name: LockName
    private let holder: Holder
    private let isWaiter: Bool
    private let age: Duration
    private let limit: Duration

    /// An alert about the oldest of `holders`; `nil` if none is known to be older than `limit`. With `areWaiters`, the
    /// list has waiters instead, which ``Holder`` describes too.
    init?(_ name: LockName, holders: [Holder], areWaiters: Bool = false, limit: Duration, at now: UnixTime) {
        // A waiter's age counts from its request. So does a holder's on ZooKeeper, which stores no time of the grant;
        // that age includes the time in the queue.
        let ages = holders.map { (holder: $0, age: $0.timeHeld(at: now) ?? $0.timeWaited(at: now) ?? .zero) }
        guard let oldest = ages.max(by: { $0.age < $1.age }), oldest.age > limit else { return nil }
        self.name = name
        self.limit = limit
        isWaiter = areWaiters
        holder = oldest.holder
        age = oldest.age
    }

    var description: String {
        let time = "for \(age.shortText), longer than --alert-after (\(limit.shortText))"
        guard isWaiter else { return "\"\(name)\" has been held by \(holder) \(time); check whether that job hangs" }
        return "\"\(name)\" has free resources, but \(holder) has been in its queue \(time); see 'dlock status'"
    }
}
