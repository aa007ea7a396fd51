// Reads a queue: for a status, and for the watches of waiters.

extension QueueStorage {
    /// The holders in the order of their tokens, found within a limited number of positions.
    mutating func holders(atMost limit: UInt64) throws(LockError) -> [QueueEntry<Tag>] {
        try entries(of: marks(in: holderPositions.prefix(Int(clamping: limit))))
    }

    /// All waiters, in their order.
    mutating func waiters() throws(LockError) -> [QueueEntry<Tag>] {
        try settle()
        return try entries(of: marks(in: control.granted..<control.tail))
    }

    mutating func entries(of found: [Found]) throws(LockError) -> [QueueEntry<Tag>] {
        var entries: [QueueEntry<Tag>] = []
        for (position, _) in found { if let entry = try entry(at: position) { entries.append(entry) } }
        return entries
    }

    /// The holders and waiters. `remaining` says when the claim of a holder ends by itself.
    mutating func status(of name: LockName, remaining: (Tag) -> Duration?) throws(LockError) -> LockStatus {
        LockStatus(
            name: name,
            holders: try holders(atMost: .max).map { $0.participant(remaining: remaining($0.tag)) },
            waiters: try waiters().map { $0.participant(remaining: nil) }
        )
    }

    /// The contention of a waiter, with the number of waiters ahead if they are few enough to count.
    mutating func contention(
        of owner: OwnerID,
        _ hint: QueuePlace?,
        _ context: QueueContext<Tag>
    ) throws(LockError) -> Contention {
        guard let (position, mark) = try locate(owner, hint, context), mark.token == nil,
            position >= control.granted, position - control.granted <= queueAheadLimit
        else { return try contention(ahead: nil) }
        return try contention(ahead: marks(in: control.granted..<position).count)
    }

    /// The contention of a request with the given number of waiters ahead.
    mutating func contention(ahead: Int?) throws(LockError) -> Contention {
        Contention(holders: try holders(atMost: 128).map(\.holder), ahead: ahead)
    }

    /// The entries that the waiter at `position` has to watch: its predecessor, as in ZooKeeper's lock recipe
    /// (https://zookeeper.apache.org/doc/current/recipes.html#sc_recipes_Locks); the first waiter watches all holders.
    mutating func targets(of position: UInt64) throws(LockError) -> [QueueMark<Tag>] {
        if let (_, mark) = try predecessor(of: position), mark.token == nil { return [mark] }
        try settle()
        return try marks(in: holderPositions).map { $0.mark }
    }
}
