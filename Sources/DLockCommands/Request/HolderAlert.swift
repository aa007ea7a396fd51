import DistributedLocks

/// A holder, or a waiter of a pool, that has been in the way for longer than `--alert-after`.
struct HolderAlert: CustomStringConvertible {
    private let name: LockName
    private let holder: Holder
    private let isWaiter: Bool
    private let age: Duration
    private let limit: Duration

    /// An alert about the oldest holder; `nil` if none is known to be older than `limit`.
    init?(_ name: LockName, holders: [Holder], areWaiters: Bool = false, limit: Duration, at now: UnixTime) {
        // ZooKeeper stores only the time of the request.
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
