/// A queue in memory.
struct MemoryQueue<Tag: Hashable & Sendable>: QueueStorage, Sendable {
    private enum Slot {
        case live(QueueEntry<Tag>)
        case gone(previous: UInt64?, next: UInt64)
    }

    var control = QueueControl()
    private var ring = [Slot](repeating: .gone(previous: nil, next: 0), count: 4)

    var capacity: UInt64 { UInt64(ring.count) }
    var nextCapacity: UInt64 { capacity * 2 }

    func slot(at position: UInt64) -> QueueSlot<Tag> {
        switch ring[index(position)] {
        case .live(let entry): .live(entry.mark)
        case .gone(let previous, let next): .gone(previous: previous, next: next)
        }
    }

    func entry(at position: UInt64) -> QueueEntry<Tag>? {
        if case .live(let entry) = ring[index(position)] { entry } else { nil }
    }

    mutating func put(_ entry: QueueEntry<Tag>, at position: UInt64) {
        ring[index(position)] = .live(entry)
    }

    mutating func clear(at position: UInt64, previous: UInt64?, next: UInt64) {
        ring[index(position)] = .gone(previous: previous, next: next)
    }

    mutating func grant(at position: UInt64, _ token: FencingToken, since: UnixTime?, tag: Tag) {
        guard var entry = entry(at: position) else { return }
        entry.token = token
        entry.holder.heldSince = since
        entry.tag = tag
        put(entry, at: position)
    }

    mutating func rebuild(capacity: UInt64, moves: [(from: UInt64, to: UInt64)]) {
        var fresh = [Slot](repeating: .gone(previous: nil, next: 0), count: Int(capacity))
        for (from, to) in moves { fresh[Int(to % capacity)] = ring[index(from)] }
        ring = fresh
    }

    func commit() {}

    private func index(_ position: UInt64) -> Int { Int(position % UInt64(ring.count)) }
}

extension MemoryQueue {
    /// Moves the last waiter before all waiters that do not go next. The caller has to promote afterwards.
    ///
    /// - Returns: The number of waiters that stay ahead of it.
    mutating func moveLastWaiterAhead() throws(LockError) -> Int {
        let holders = try marks(in: holderPositions).map(\.position)
        var waiters = try marks(in: control.granted..<control.tail).map(\.position)
        guard let last = waiters.popLast() else { return 0 }
        let ahead = waiters.prefix { entry(at: $0)?.holder.goesNext == true }.count
        waiters.insert(last, at: ahead)
        try compact(holders + waiters)
        return ahead
    }
}
