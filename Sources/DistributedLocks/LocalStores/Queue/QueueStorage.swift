/// The state of one name in an embedded store: its holders and waiters, first come first served, in a ring of slots in
/// the order of arrival.
///
/// The cost of a step does not grow with the number of waiters: an arrival is written behind the tail, an entry that
/// leaves is marked as gone in its slot, a granted waiter becomes a holder in its slot. Only a status, a forced
/// release, the death of a session and a full ring read every slot.
///
/// A step is a sequence of single writes, each of one slot or of the control block, in their order, and after each of
/// them the queue is consistent: the slots alone say which entries hold and which wait; see ``QueueControl`` for the
/// bounds that may lag behind. So a process may be killed between any two.
///
/// Fairness is strict: no request is granted while another one, compatible or not, waits before it, so that a stream of
/// readers cannot starve a writer.
protocol QueueStorage<Tag> {
    associatedtype Tag: Hashable & Sendable

    /// The bounds; written by ``commit()``.
    var control: QueueControl { get set }
    /// How many slots the ring has.
    var capacity: UInt64 { get }
    /// The number of slots of the next larger ring, at least.
    var nextCapacity: UInt64 { get }

    /// The slot at a position between the first and the tail.
    mutating func slot(at position: UInt64) throws(LockError) -> QueueSlot<Tag>
    /// The whole entry at a position; `nil` if it is gone.
    mutating func entry(at position: UInt64) throws(LockError) -> QueueEntry<Tag>?
    /// Writes an entry.
    mutating func put(_ entry: QueueEntry<Tag>, at position: UInt64) throws(LockError)
    /// Marks a position as gone.
    mutating func clear(at position: UInt64, previous: UInt64?, next: UInt64) throws(LockError)
    /// Makes the waiter at a position a holder.
    mutating func grant(
        at position: UInt64,
        _ token: FencingToken,
        since: UnixTime?,
        tag: Tag
    ) throws(LockError)
    /// Moves the slots of `moves` to a ring of its own, of another size or not, which counts from the next ``commit()``
    /// on.
    ///
    /// - Throws: If the ring would be too large.
    mutating func rebuild(capacity: UInt64, moves: [(from: UInt64, to: UInt64)]) throws(LockError)
    /// Writes the bounds, after all else.
    mutating func commit() throws(LockError)
}

/// The store's part of a step of a queue. By default all entries live, and keep their tags.
struct QueueContext<Tag: Hashable & Sendable> {
    /// New tokens are at least this, and always larger than the last one.
    var floor: FencingToken
    /// The time that a granted entry records as the beginning of its hold.
    var since: (QueueMark<Tag>) -> UnixTime? = { _ in nil }
    /// Whether an entry is dead: its lease has expired, or its session has ended.
    var isGone: (QueueMark<Tag>) -> Bool = { _ in false }
    /// The tag that a waiter has as a holder; `nil` if it must not be granted, which drops it.
    var admit: (QueueMark<Tag>) -> Tag? = { $0.tag }
    /// Called with the place of each entry that is found while another one is searched.
    var found: (OwnerID, QueuePlace) -> Void = { _, _ in }
}

/// The entries that a step concerns besides the entry of its caller.
struct QueueNews<Tag: Hashable & Sendable>: Sendable {
    /// An entry, and its place.
    struct Item: Hashable, Sendable {
        /// The entry.
        let mark: QueueMark<Tag>
        /// The position of the entry.
        let position: UInt64
    }

    /// New holders, in the order of their tokens.
    var granted: [Item] = []
    /// Holders that were removed by force.
    var revoked: [QueueMark<Tag>] = []
    /// Waiters with another predecessor than before.
    var moved: [Item] = []

    /// Adds a waiter with another predecessor, once.
    mutating func add(moved item: Item) {
        // Entries that leave together are removed one after the other, and the same waiter may stand behind all of
        // them.
        if moved.last != item { moved.append(item) }
    }
}
