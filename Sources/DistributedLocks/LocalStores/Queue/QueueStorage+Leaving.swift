/// The state of an entry when it was removed.
enum QueueRemoval: Hashable, Sendable {
    case holder
    case waiter
    case absent
}

/// The outcome for a claim whose wait limit has passed.
enum QueueExpiry: Hashable, Sendable {
    /// The claim has been granted at that moment.
    case granted(FencingToken)
    /// The claim is removed; with the number of waiters ahead, if they were few enough to count.
    case removed(ahead: Int?)
    case absent
}

extension QueueStorage {
    /// Removes the entry of `owner`, and hands on the name if `owner` held it.
    mutating func remove(
        _ owner: OwnerID,
        _ hint: QueuePlace?,
        _ context: QueueContext<Tag>,
        _ news: inout QueueNews<Tag>
    ) throws(LockError) -> QueueRemoval {
        guard !control.isIdle else { return .absent }
        guard let (position, mark) = try locate(owner, hint, context) else {
            // The process that removed the entry may have been killed before it handed the name on.
            try countHolders(context)
            try promote(context, &news)
            return .absent
        }
        try leave(position, mark, &news)
        try promote(context, &news)
        return mark.token == nil ? .waiter : .holder
    }

    /// Removes the entries of several owners, and hands on the name once.
    ///
    /// - Parameters:
    ///   - claims: The owners, and where their entries stood.
    ///   - context: The store's part of the step.
    ///   - news: Collects the other entries that the step concerns.
    /// - Returns: The outcome of each, in the same order.
    /// - Throws: Why the slots cannot be read or written.
    mutating func remove(
        _ claims: [(owner: OwnerID, hint: QueuePlace?)],
        _ context: QueueContext<Tag>,
        _ news: inout QueueNews<Tag>
    ) throws(LockError) -> [QueueRemoval] {
        guard !claims.isEmpty, !control.isIdle else { return claims.map { _ in .absent } }
        let found = try locate(claims, context)
        try leave(found.compactMap(\.self).sorted { $0.position < $1.position }, &news)
        if found.contains(where: { $0 == nil }) { try countHolders(context) }
        try promote(context, &news)
        return found.map { entry in entry.map { $0.mark.token == nil ? .waiter : .holder } ?? .absent }
    }

    /// Removes the dead entries that the caller has to look after: suspects, and all dead entries directly before an
    /// entry of its own.
    ///
    /// - Parameters:
    ///   - context: The store's part of the step.
    ///   - news: Collects the other entries that the step concerns.
    ///   - isSuspect: Whether an entry may be dead.
    ///   - isOwn: Whether an entry is the caller's.
    /// - Throws: Why the slots cannot be read or written.
    mutating func removeDead(
        _ context: QueueContext<Tag>,
        _ news: inout QueueNews<Tag>,
        where isSuspect: (QueueMark<Tag>) -> Bool,
        or isOwn: (QueueMark<Tag>) -> Bool
    ) throws(LockError) {
        var dead: Set<OwnerID> = []
        /// The entries since the last one of the caller.
        var before: [QueueMark<Tag>] = []
        try walk(allPositions) { _, mark in
            if isOwn(mark) {
                while let last = before.popLast(), context.isGone(last) { dead.insert(last.owner) }
                before = []
            } else {
                before.append(mark)
                if isSuspect(mark), context.isGone(mark) { dead.insert(mark.owner) }
            }
            return true
        }
        try removeAll(context, &news) { dead.contains($0.owner) }
    }

    /// Removes every entry for which `isLeaving` answers `true`, and hands the name on.
    ///
    /// - Returns: The removed entries.
    @discardableResult
    mutating func removeAll(
        _ context: QueueContext<Tag>,
        _ news: inout QueueNews<Tag>,
        where isLeaving: (QueueMark<Tag>) -> Bool
    ) throws(LockError) -> [QueueMark<Tag>] {
        try settle()
        let leaving = try marks(in: allPositions).filter { isLeaving($0.mark) }
        try leave(leaving, &news)
        try countHolders(context)
        try promote(context, &news)
        return leaving.map(\.1)
    }

    /// Removes the holders that match, for a forced release, and hands the name on.
    ///
    /// - Returns: The removed entries.
    /// - Throws: ``LockError/busy(_:_:)`` if no holder matches.
    mutating func removeHolders(
        meantBy condition: HolderCondition,
        of name: LockName,
        _ context: QueueContext<Tag>,
        _ news: inout QueueNews<Tag>
    ) throws(LockError) -> [QueueEntry<Tag>] {
        try settle()
        let victims = try marks(in: holderPositions).filter { condition.matches(owner: $1.owner, token: $1.token) }
        let entries = try entries(of: victims)
        let others = try holders(atMost: .max)
        guard !victims.isEmpty || others.isEmpty else {
            throw .busy(name, Contention(holders: others.map(\.holder), ahead: nil))
        }
        try leave(victims, &news)
        news.revoked += victims.map(\.1)
        try promote(context, &news)
        return entries
    }

    /// Removes waiters whose wait limit has passed.
    ///
    /// - Parameters:
    ///   - claims: The owners, and where their entries stood.
    ///   - context: The store's part of the step.
    ///   - news: Collects the other entries that the step concerns.
    /// - Returns: The outcome of each, in the same order.
    /// - Throws: Why the slots cannot be read or written.
    mutating func expire(
        _ claims: [(owner: OwnerID, hint: QueuePlace?)],
        _ context: QueueContext<Tag>,
        _ news: inout QueueNews<Tag>
    ) throws(LockError) -> [QueueExpiry] {
        try settle()
        var result = [QueueExpiry](repeating: .absent, count: claims.count)
        var leaving: [(position: UInt64, mark: QueueMark<Tag>, index: Int)] = []
        for (index, entry) in try locate(claims, context).enumerated() {
            guard let (position, mark) = entry else { continue }
            if let token = mark.token {
                result[index] = .granted(token)
            } else {
                result[index] = .removed(ahead: nil)
                leaving.append((position, mark, index))
            }
        }
        leaving.sort { $0.position < $1.position }
        // Counting costs each claim about the same, however many entries wait.
        let reach = control.granted + UInt64(leaving.count * queueAheadLimit)
        var ahead = 0
        var next = leaving[...]
        try walk(control.granted..<min(reach, control.tail)) { position, _ in
            // Two tasks may wait for one claim.
            while next.first?.position == position, let index = next.popFirst()?.index {
                result[index] = .removed(ahead: ahead)
            }
            ahead += 1
            return !next.isEmpty
        }
        try leave(leaving.map { ($0.position, $0.mark) }, &news)
        try promote(context, &news)
        return result
    }

    /// Gives the holder `owner` another tag.
    ///
    /// - Returns: `false` if `owner` is no holder.
    mutating func retag(
        _ owner: OwnerID,
        _ hint: QueuePlace?,
        _ context: QueueContext<Tag>,
        _ news: inout QueueNews<Tag>,
        _ tag: (Tag) -> Tag
    ) throws(LockError) -> Bool {
        guard let (position, mark) = try locate(owner, hint, context), mark.token != nil,
            var entry = try entry(at: position)
        else { return false }
        entry.tag = tag(entry.tag)
        try put(entry, at: position)
        if let head = try settle() { news.add(moved: .init(mark: head, position: control.granted)) }
        return true
    }

    /// Grants to as many waiters, from the head of the queue, as can hold the name now.
    mutating func promote(_ context: QueueContext<Tag>, _ news: inout QueueNews<Tag>) throws(LockError) {
        let before = control.granted
        var count = 0
        var hasDropped = false
        while let head = try settle(), control.fits(head.mode) {
            let position = control.granted
            guard let tag = context.admit(head) else {
                try erase(position, head)
                hasDropped = true
                continue
            }
            let token = nextToken(context)
            try grant(at: position, token, since: context.since(head), tag: tag)
            control.granted += 1
            control.waiters -= min(control.waiters, 1)
            control.add(holder: head.mode, token)
            let mark = QueueMark(owner: head.owner, mode: head.mode, tag: tag, token: token)
            news.granted.append(.init(mark: mark, position: position))
            count += 1
        }
        // The new head watched the one before it. The head need not watch another entry if that entry is now the only
        // holder.
        if before != control.granted || hasDropped, let head = try settle(),
            hasDropped || count != 1 || control.holders != 1
        {
            news.add(moved: .init(mark: head, position: control.granted))
        }
        let granted = Set(news.granted.map(\.position))
        if !granted.isEmpty { news.moved.removeAll { granted.contains($0.position) } }
        try trim()
    }

    /// Marks a holder or waiter as gone.
    mutating func erase(_ position: UInt64, _ mark: QueueMark<Tag>) throws(LockError) {
        var (previous, next): (UInt64?, UInt64) = (nil, position + 1)
        if position > control.first {
            previous = position - 1
            if case .gone(let earlier, _) = try slot(at: position - 1) { previous = earlier }
        }
        if next < control.tail, case .gone(_, let later) = try slot(at: next) { next = min(later, control.tail) }
        try clear(at: position, previous: previous, next: next)
        control.remove(mark)
    }

    mutating func leave(
        _ position: UInt64,
        _ mark: QueueMark<Tag>,
        _ news: inout QueueNews<Tag>
    ) throws(LockError) {
        try erase(position, mark)
        guard mark.token == nil, let (place, next) = try successor(of: position), next.token == nil else { return }
        news.add(moved: .init(mark: next, position: place))
    }

    /// Removes several entries in the order of their positions, the last one first, so that each finds the entry behind
    /// it at once. An entry that is named twice is removed once.
    mutating func leave(_ leaving: [Found], _ news: inout QueueNews<Tag>) throws(LockError) {
        var last: UInt64?
        for (position, mark) in leaving.reversed() where position != last {
            try leave(position, mark, &news)
            last = position
        }
    }
}

/// How many waiters are counted for a claim whose wait limit has passed.
let queueAheadLimit = 128
