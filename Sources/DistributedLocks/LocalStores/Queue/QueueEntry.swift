/// A holder or a waiter of one name. `Tag` is the store's own data about an entry: its expiry, its process.
struct QueueEntry<Tag: Sendable & Hashable>: Sendable, Hashable {
    /// The owner of the claim.
    let owner: OwnerID
    /// The mode in which the claim holds, or wants to hold, the name.
    var mode: LockMode
    /// The process and its user.
    var holder: Holder
    /// The store's own data.
    var tag: Tag
    /// Set when the entry becomes a holder.
    var token: FencingToken?

    /// The entry without the data that only a status shows.
    var mark: QueueMark<Tag> { QueueMark(owner: owner, mode: mode, tag: tag, token: token) }

    /// The entry as a status shows it.
    func participant(remaining: Duration?) -> LockStatus.Participant {
        LockStatus.Participant(holder: holder, mode: mode, owner: owner, token: token, remaining: remaining)
    }
}

/// The part of an entry by which the queue decides.
struct QueueMark<Tag: Sendable & Hashable>: Sendable, Hashable {
    /// The owner of the claim.
    let owner: OwnerID
    /// The mode in which the claim holds, or wants to hold, the name.
    let mode: LockMode
    /// The store's own data.
    let tag: Tag
    /// The token of a holder; `nil` for a waiter.
    let token: FencingToken?
}

/// The content of one position of a queue.
enum QueueSlot<Tag: Sendable & Hashable>: Sendable, Hashable {
    case live(QueueMark<Tag>)
    /// The entry is gone. All positions after `previous` and before `next` were gone, too, when this was written, and
    /// still are: a position is used again only once every entry from it to the tail is gone.
    case gone(previous: UInt64?, next: UInt64)
}

/// Where an entry stands. It counts only as long as the queue's epoch is the same; otherwise the entry has to be
/// searched.
struct QueuePlace: Hashable, Sendable {
    /// The epoch in which the position counts.
    let epoch: UInt64
    /// The position.
    let position: UInt64
}
