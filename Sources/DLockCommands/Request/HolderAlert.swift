import DistributedLocks

/// A holder that has kept its lock for longer than `--alert-after`.
struct HolderAlert: CustomStringConvertible {
    private let name: LockName
    private let holder: Holder
    private let age: Duration
    private let limit: Duration

    /// About the oldest holder; `nil` if none is known to be older than `limit`.
    init?(_ name: LockName, holders: [Holder], limit: Duration, at now: UnixTime) {
        // ZooKeeper stores only the time of the request.
        let ages = holders.map { (holder: $0, age: $0.timeHeld(at: now) ?? $0.timeWaited(at: now) ?? .zero) }
        guard let oldest = ages.max(by: { $0.age < $1.age }), oldest.age > limit else { return nil }
        self.name = name
        self.limit = limit
        holder = oldest.holder
        age = oldest.age
    }

    var description: String {
        """
        "\(name)" has been held by \(holder) for \(age.shortText), longer than --alert-after (\(limit.shortText)); \
        check whether that job hangs
        """
    }
}
