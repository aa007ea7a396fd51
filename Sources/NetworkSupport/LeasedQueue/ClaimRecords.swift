import DistributedLocks
import Synchronization

/// The table of a ``QueueClient``: each claim that has not ended, by its owner.
struct ClaimRecords {
    private var records: [OwnerID: ClaimRecord] = [:]
    /// Unfinished acquires and releases that have met another record of their owner. Closing has to release them, too.
    /// It is empty unless calls for one owner overlap.
    private var overlapping: [ClaimRecord] = []
    private var lastNumber: UInt64 = 0
    private(set) var holderCount = 0

    var count: Int { records.count + overlapping.count }

    subscript(owner: OwnerID) -> ClaimRecord? { records[owner] }

    /// In the order in which they have reached their phases.
    var inOrder: [ClaimRecord] {
        let all = records.values + overlapping
        let numbered = all.map { record in (record: record, number: record.state.withLock { $0.number }) }
        return numbered.sorted { $0.number < $1.number }.map(\.record)
    }

    /// Enters the record of a new request. It replaces a waiter or holder only once the server has answered it.
    mutating func add(_ record: ClaimRecord) {
        _ = exchangePhase(of: record, with: .asking)
        guard let earlier = records.updateValue(record, forKey: record.owner) else { return }
        if earlier.needsRelease { record.markStored() }
        switch earlier.phase {
        case .waiting, .held:
            records[record.owner] = earlier
            overlapping.append(record)
        case .asking, .failed, .releasing, .ended:
            displace(earlier)
        }
    }

    /// Changes the phase of a record, and so enters or removes it.
    mutating func move(_ record: ClaimRecord, to phase: ClaimRecord.Phase) {
        var isListed = true
        if case .ended = exchangePhase(of: record, with: phase) { isListed = false }
        if let index = overlapping.firstIndex(where: { $0 === record }) {
            overlapping.remove(at: index)
            isListed = false
        }
        switch phase {
        case .ended:
            if isListed { records.removeValue(forKey: record.owner) }
        case _ where isListed:
            break
        case .failed where records[record.owner] != nil:
            // The release of the other record covers this one.
            displace(record)
        default:
            if let other = records.updateValue(record, forKey: record.owner) { displace(other) }
        }
    }

    /// Another record stands for the owner from now on.
    private mutating func displace(_ record: ClaimRecord) {
        switch record.phase {
        case .asking, .releasing: overlapping.append(record)
        case .waiting, .held, .failed, .ended: _ = exchangePhase(of: record, with: .ended)
        }
    }

    private mutating func exchangePhase(of record: ClaimRecord, with phase: ClaimRecord.Phase) -> ClaimRecord.Phase {
        lastNumber += 1
        let former = record.state.withLock { [lastNumber] state in
            state.number = lastNumber
            return exchange(&state.phase, with: phase)
        }
        if case .held = former { holderCount -= 1 }
        if case .held = phase { holderCount += 1 }
        return former
    }
}
