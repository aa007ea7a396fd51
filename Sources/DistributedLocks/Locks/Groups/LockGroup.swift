/// Several locks that are held together: all of them, or none.
///
/// ```swift
/// try await locks.lock(all: ["accounts/7", "accounts/9"]).withLock { leases in … }
/// ```
///
/// All clients acquire the locks in one order, by store and name. So two clients that want the same names never wait
/// for each other, whatever the order in which the names are given. This holds for groups only: a task that already
/// holds one lock and requests another one can still deadlock with a task that does so in the opposite order; see
/// ``Contention/deadlock``.
public struct LockGroup: Sendable {
    /// The locks in the order in which they are acquired, each name once.
    public let locks: [DistributedLock]

    /// Makes a group of locks, which may have different modes and options, and be of different services.
    ///
    /// A name that is given more than once is locked once: exclusively if the modes differ, and with the options that
    /// were given first.
    ///
    /// - Parameter locks: The locks, in any order; there may be none.
    /// - Throws: ``LockError/invalid(_:)`` if a semaphore is given with two numbers of permits.
    public init(_ locks: some Sequence<DistributedLock>) throws(LockError) {
        var merged: [DistributedLock] = []
        for lock in locks.sorted(by: Self.isBefore) {
            guard let last = merged.last, last.service === lock.service, last.name == lock.name else {
                merged.append(lock)
                continue
            }
            let mode = try last.mode.merged(with: lock.mode, for: lock.name)
            merged[merged.count - 1] = DistributedLock(
                service: last.service,
                name: last.name,
                mode: mode,
                options: last.options
            )
        }
        self.locks = merged
    }

    /// A group of one lock, which needs no sorting.
    package init(only lock: DistributedLock) {
        locks = [lock]
    }

    /// A group of locks that are in order already.
    init(inOrder locks: [DistributedLock]) {
        self.locks = locks
    }

    /// By the label of the store, and by the bytes of the name. Stores of one process can have the same label.
    private static func isBefore(_ first: DistributedLock, _ second: DistributedLock) -> Bool {
        let labels = (first.service.store.label, second.service.store.label)
        if labels.0 != labels.1 { return labels.0 < labels.1 }
        if first.name != second.name { return first.name < second.name }
        return ObjectIdentifier(first.service) < ObjectIdentifier(second.service)
    }
}

extension LockService {
    /// The exclusive locks of several names, which are held together: all of them, or none. See ``LockGroup``.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for a bad name.
    public func lock(
        all names: some Sequence<String>,
        options: LockOptions = LockOptions()
    ) throws(LockError) -> LockGroup {
        var locks: [DistributedLock] = []
        for name in names { locks.append(try lock(name, options: options)) }
        return try LockGroup(locks)
    }

    /// The exclusive locks of several names, which are held together: all of them, or none. See ``LockGroup``.
    public func lock(
        all names: some Sequence<LockName>,
        options: LockOptions = LockOptions()
    ) throws(LockError) -> LockGroup {
        try LockGroup(names.map { lock($0, options: options) })
    }
}

extension LockMode {
    /// The mode that covers this one and another one.
    fileprivate func merged(with other: LockMode, for name: LockName) throws(LockError) -> LockMode {
        switch (self, other) {
        case (.permit(let limit), .permit(let otherLimit)) where limit != otherLimit:
            throw .invalid(
                "\"\(name)\" cannot have \(limit) and \(otherLimit) permits: all users must agree on one number"
            )
        case _ where self == other: self
        default: .exclusive
        }
    }
}
