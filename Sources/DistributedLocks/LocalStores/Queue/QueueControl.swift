/// The bounds of a queue, see ``QueueStorage``.
///
/// The slots decide; the bounds are written after them. A process that is killed between two writes therefore leaves
/// bounds that lag behind the slots: each rule below says how far, and which step corrects it.
struct QueueControl: Hashable, Sendable {
    /// Changes when entries get other positions.
    var epoch: UInt64 = 0
    /// No holder or waiter stands before this position.
    var first: UInt64 = 0
    /// Before this position stand holders and gone entries; from it on, waiters and gone entries. A holder at or behind
    /// it was granted by a process that was killed; ``QueueStorage/settle()`` counts it in.
    var granted: UInt64 = 0
    /// The position of the next arrival. Nothing at or behind it counts.
    var tail: UInt64 = 0
    /// The number of holders, or more; counted anew before a refusal.
    var holders: UInt32 = 0
    /// The number of waiters, or more.
    var waiters: UInt32 = 0
    /// The number of entries that are permits, or more; counted anew before a request is refused for its number of
    /// permits.
    var permits: UInt32 = 0
    /// The number of permits of the semaphore, which all its entries agree on; without a meaning while no entry is a
    /// permit.
    var limit: Int64 = 0
    /// The mode in which the present holders hold the name.
    var heldKind = LockMode.Kind.exclusive
    /// The highest token handed out so far, or the one before.
    var lastToken = FencingToken(rawValue: 0)

    /// Whether the queue has neither holders nor waiters.
    var isIdle: Bool { first == tail }

    /// Whether `mode` is compatible with the present holders.
    func fits(_ mode: LockMode) -> Bool {
        guard holders > 0 else { return true }
        return switch mode {
        case .exclusive: false
        case .shared: heldKind == .shared
        case .permit(let limit): heldKind == .permit && Int(holders) < limit
        }
    }

    /// Counts in one more holder.
    mutating func add(holder mode: LockMode, _ token: FencingToken) {
        holders += 1
        heldKind = mode.kind
        lastToken = max(lastToken, token)
    }

    /// Counts out an entry that has been removed.
    mutating func remove(_ mark: QueueMark<some Hashable & Sendable>) {
        if mark.token == nil {
            waiters -= min(waiters, 1)
        } else {
            holders -= min(holders, 1)
        }
        if case .permit = mark.mode { permits -= min(permits, 1) }
    }
}
