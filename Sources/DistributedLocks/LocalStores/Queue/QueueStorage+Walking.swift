// Walks over the slots of a queue.

extension QueueStorage {
    /// An entry, and where it stands.
    typealias Found = (position: UInt64, mark: QueueMark<Tag>)

    /// The place of a position, for later.
    func place(_ position: UInt64) -> QueuePlace {
        QueuePlace(epoch: control.epoch, position: position)
    }

    /// Calls `body` for all holders and waiters between two positions, in their order, until it answers `false`.
    mutating func walk(
        _ range: Range<UInt64>,
        _ body: (UInt64, QueueMark<Tag>) throws(LockError) -> Bool
    ) throws(LockError) {
        var position = range.lowerBound
        while position < range.upperBound {
            switch try slot(at: position) {
            case .live(let mark):
                guard try body(position, mark) else { return }
                position += 1
            case .gone(_, let next):
                position = max(next, position + 1)
            }
        }
    }

    /// The holders and waiters between two positions, in their order.
    mutating func marks(in range: Range<UInt64>) throws(LockError) -> [Found] {
        var found: [Found] = []
        try walk(range) { position, mark in
            found.append((position, mark))
            return true
        }
        return found
    }

    /// All positions of holders and waiters.
    var allPositions: Range<UInt64> { control.first..<control.tail }
    /// The positions of holders; gone entries may stand between them.
    var holderPositions: Range<UInt64> { control.first..<control.granted }

    /// The entry before `position`.
    mutating func predecessor(of position: UInt64) throws(LockError) -> Found? {
        var position = position
        while position > control.first {
            position -= 1
            switch try slot(at: position) {
            case .live(let mark): return (position, mark)
            case .gone(let previous, _):
                guard let previous, previous >= control.first else { return nil }
                position = min(previous + 1, position)
            }
        }
        return nil
    }

    /// The entry behind `position`.
    mutating func successor(of position: UInt64) throws(LockError) -> Found? {
        var found: Found?
        guard position < control.tail else { return nil }
        try walk(position + 1..<max(control.tail, position + 1)) { position, mark in
            found = (position, mark)
            return false
        }
        return found
    }

    /// The position of the entry of `owner`.
    ///
    /// - Parameters:
    ///   - owner: The owner of the entry.
    ///   - hint: The place where the entry stood.
    ///   - context: Receives the places of the entries found on the way.
    /// - Returns: The position and the entry; `nil` if `owner` has no entry.
    /// - Throws: Why the slots cannot be read.
    mutating func locate(
        _ owner: OwnerID,
        _ hint: QueuePlace?,
        _ context: QueueContext<Tag>
    ) throws(LockError) -> Found? {
        if let found = try entry(of: owner, at: hint) { return found }
        return try search([owner], context)[owner]
    }

    /// The positions of the entries of several owners, as ``locate(_:_:_:)`` finds them. One walk finds all entries
    /// that have moved.
    ///
    /// - Parameters:
    ///   - claims: The owners, and where their entries stood.
    ///   - context: Receives the places of the entries found on the way.
    /// - Returns: The position and the entry of each, in the same order; `nil` for owners without an entry.
    /// - Throws: Why the slots cannot be read.
    mutating func locate(
        _ claims: [(owner: OwnerID, hint: QueuePlace?)],
        _ context: QueueContext<Tag>
    ) throws(LockError) -> [Found?] {
        var result: [Found?] = []
        var missing: Set<OwnerID> = []
        for claim in claims {
            let found = try entry(of: claim.owner, at: claim.hint)
            if found == nil { missing.insert(claim.owner) }
            result.append(found)
        }
        guard !missing.isEmpty else { return result }
        let found = try search(missing, context)
        for (index, claim) in claims.enumerated() where result[index] == nil { result[index] = found[claim.owner] }
        return result
    }

    mutating func entry(of owner: OwnerID, at hint: QueuePlace?) throws(LockError) -> Found? {
        guard let hint, hint.epoch == control.epoch, allPositions.contains(hint.position),
            case .live(let mark) = try slot(at: hint.position), mark.owner == owner
        else { return nil }
        return (hint.position, mark)
    }

    /// Finds the entries of `owners` wherever they stand.
    mutating func search(_ owners: Set<OwnerID>, _ context: QueueContext<Tag>) throws(LockError) -> [OwnerID: Found] {
        var result: [OwnerID: Found] = [:]
        let epoch = control.epoch
        try walk(allPositions) { position, mark in
            context.found(mark.owner, QueuePlace(epoch: epoch, position: position))
            if owners.contains(mark.owner) { result[mark.owner] = (position, mark) }
            return true
        }
        return result
    }
}
