import DistributedLocks
import NetworkSupport

extension Annotation {
    /// The ``ClaimMonitor`` notices expiries and foreign releases, so a waiter needs only its heartbeats.
    var blocker: Blocker {
        var blocker = Blocker(handsOver: true, remaining: nil, holders: record.holders.map(\.holder))
        blocker.heartbeatInterval = record.heartbeatInterval
        return blocker
    }

    /// A heartbeat. It only reads if the next one still comes in the first third of the waiter's lifetime.
    mutating func confirm(_ claimant: Claimant, _ write: LockRecord.Write, store: String) throws(LockError)
        -> LockRecord.Answer
    {
        if let entry = record[claimant.claim.owner], entry.state == .waiting, !record.canPromote,
            write.age(of: entry) + record.heartbeatInterval < entry.lifetime / 3
        {
            return .queued(place: entry.place, ahead: record.waiters.prefix { $0.owner != entry.owner }.count)
        }
        return try ask(claimant, write, store: store)
    }

    /// See `LockRecord.ask`. Changes nothing if it throws, or if a request that must not wait would be queued.
    mutating func ask(_ claimant: Claimant, mayWait: Bool = true, _ write: LockRecord.Write, store: String)
        throws(LockError) -> LockRecord.Answer
    {
        var next = self
        var entry = RecordEntry(claimant.claim.owner, claimant.claim.mode, claimant.holder)
        entry.place = claimant.queuedAt
        // An old offer may come from a backup, and higher tokens may have been granted since.
        if let offer = record[entry.owner], offer.state == .offered, write.age(of: offer) > offer.lifetime {
            entry.place = offer.place
            next.record.remove(entry.owner)
        }
        let answer = try next.record.ask(entry, ttl: claimant.ttl, write)
        if !mayWait, case .queued = answer {
            record.remove(entry.owner)
            return answer
        }
        guard next.record.entries.count <= record.entries.count || !next.isOverfull else {
            throw .storeFailed(
                store: store,
                reason:
                    "\"\(excerpt(name.text))\" is full: a Lease takes \(Self.mostClaims) holders and waiters, or fewer with long labels; retry later, or use another store"
            )
        }
        self = next
        return answer
    }
}

extension LockRecord.Write {
    /// By the server's clock.
    fileprivate func age(of entry: RecordEntry) -> Duration {
        guard let now = stamp.time, let written = entry.stamp.time else { return .zero }
        return max(.zero, now - written)
    }
}
