extension QueueStorage {
    /// Has the holder `owner` hold the name in another mode.
    ///
    /// A writer always becomes a reader, and keeps its token. A reader becomes the writer if no other entry is left.
    ///
    /// - Parameters:
    ///   - mode: Shared or exclusive.
    ///   - owner: The owner of the entry.
    ///   - hint: The place where the entry stood.
    ///   - context: The store's part of the step.
    ///   - news: Collects the other entries that the step concerns.
    /// - Returns: The outcome.
    /// - Throws: Why the slots cannot be read or written.
    mutating func setMode(
        _ mode: LockMode,
        of owner: OwnerID,
        _ hint: QueuePlace?,
        _ context: QueueContext<Tag>,
        _ news: inout QueueNews<Tag>
    ) throws(LockError) -> ModeChange {
        guard let (position, mark) = try locate(owner, hint, context), let token = mark.token else { return .notHeld }
        if mark.mode == mode { return .changed(token) }
        if mode == .shared {
            try rewrite(position, mode, token)
            control.heldKind = .shared
            try promote(context, &news)
            return .changed(token)
        }
        try removeAll(context, &news, where: context.isGone)
        guard control.holders == 1, control.waiters == 0 else { return .refused }
        let next = nextToken(context)
        // First: if the process is killed before the entry is written, no reader gets in beside a writer.
        control.heldKind = .exclusive
        control.lastToken = next
        try commit()
        try rewrite(position, mode, next)
        return .changed(next)
    }

    mutating func rewrite(_ position: UInt64, _ mode: LockMode, _ token: FencingToken) throws(LockError) {
        guard var entry = try entry(at: position) else { return }
        (entry.mode, entry.token) = (mode, token)
        try put(entry, at: position)
    }
}
