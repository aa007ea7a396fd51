import DistributedLocks
import Synchronization

/// The table of a ``QueueClient``: the record of each claim that has not ended, by the claim's owner ID.
///
/// A record is in the table exactly while its phase is not `ended`, which is why all changes of phase go through this
/// type. Each owner has at most one *primary* record, which the subscript returns. Calls for one owner can overlap, as
/// when an acquire is repeated; the other running calls are then kept in a side list.
struct ClaimRecords {
    /// The primary record of each owner.
    private var records: [OwnerID: ClaimRecord] = [:]
    /// Running acquires and releases whose owner has another primary record. They are kept because closing has to
    /// release them, too.
    private var overlapping: [ClaimRecord] = []
    private var lastSequence: UInt64 = 0
    private(set) var holderCount = 0

    var count: Int { records.count + overlapping.count }

    subscript(owner: OwnerID) -> ClaimRecord? { records[owner] }

    /// All records, in the order in which they reached their current phases.
    var inOrder: [ClaimRecord] {
        let all = records.values + overlapping
        let numbered = all.map { record in (record: record, sequence: record.state.withLock { $0.sequence }) }
        return numbered.sorted { $0.sequence < $1.sequence }.map(\.record)
    }

    /// Adds the record of a new acquire. If the owner already waits or holds, that record stays primary until the
    /// server has answered the new request, so a request that fails does not disturb it.
    mutating func add(_ record: ClaimRecord) {
        _ = exchangePhase(of: record, with: .asking)
        guard let earlier = records.updateValue(record, forKey: record.owner) else { return }
        // The server knows a claim by its owner, so what the earlier request has stored counts for this one too.
        if earlier.needsRelease { record.markStored() }
        switch earlier.phase {
        case .waiting, .held:
            records[record.owner] = earlier
            overlapping.append(record)
        case .asking, .failed, .releasing, .ended:
            displace(earlier)
        }
    }

    /// Changes the phase of a record. `ended` removes the record; any other phase makes it primary, except that a
    /// failed record replaces no other.
    mutating func move(_ record: ClaimRecord, to phase: ClaimRecord.Phase) {
        var isPrimary = true
        if case .ended = exchangePhase(of: record, with: phase) { isPrimary = false }
        if let index = overlapping.firstIndex(where: { $0 === record }) {
            overlapping.remove(at: index)
            isPrimary = false
        }
        switch phase {
        case .ended:
            if isPrimary { records.removeValue(forKey: record.owner) }
        case _ where isPrimary:
            break
        case .failed where records[record.owner] != nil:
            // The release of the owner's primary record covers this one.
            displace(record)
        default:
            if let other = records.updateValue(record, forKey: record.owner) { displace(other) }
        }
    }

    /// Sets aside a record that is not primary. It stays in the table only while a call for it is running.
    private mutating func displace(_ record: ClaimRecord) {
        switch record.phase {
        case .asking, .releasing: overlapping.append(record)
        case .waiting, .held, .failed, .ended: _ = exchangePhase(of: record, with: .ended)
        }
    }

    /// Sets the phase, keeps the order and `holderCount` up to date, and returns the previous phase.
    private mutating func exchangePhase(of record: ClaimRecord, with phase: ClaimRecord.Phase) -> ClaimRecord.Phase {
        lastSequence += 1
        let former = record.state.withLock { [lastSequence] state in
            state.sequence = lastSequence
            return exchange(&state.phase, with: phase)
        }
        if case .held = former { holderCount -= 1 }
        if case .held = phase { holderCount += 1 }
        return former
    }
}
