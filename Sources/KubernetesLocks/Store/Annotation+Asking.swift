import DistributedLocks
import NetworkSupport

// Applies an acquire or a waiter's heartbeat to the queue that a Lease stores in its annotation. `LockRecord.ask` has
// the rules of the queue. This file adds those for Kubernetes: the annotation must not outgrow its limits, an expired
// token is not granted, and a heartbeat writes only if it has to.
extension Annotation {
    /// The holders that a waiter waits for, and its heartbeat interval. There is no time to poll at, since
    /// ``ClaimMonitor`` notices expiries and the releases of other programs.
    var blocker: Blocker {
        var blocker = Blocker(handsOver: true, remaining: nil, holders: record.holders.map(\.holder))
        blocker.heartbeatInterval = record.heartbeatInterval
        return blocker
    }

    /// Applies a waiter's heartbeat. Changes nothing, and so saves a write, if no hand-over is due and the waiter's
    /// next heartbeat still comes in the first third of its lifetime.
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

    /// Grants the claim or queues it; see `LockRecord.ask`. A claim that must not wait is never queued, although the
    /// answer says where it would be. Changes nothing if it throws.
    ///
    /// `isGranted` says that a holder repeats its request. It keeps its entry and its token, since work may run under
    /// them.
    mutating func ask(
        _ claimant: Claimant,
        mayWait: Bool = true,
        isGranted: Bool = false,
        _ write: LockRecord.Write,
        store: String
    ) throws(LockError) -> LockRecord.Answer {
        var next = self
        var entry = RecordEntry(claimant.claim.owner, claimant.claim.mode, claimant.holder)
        entry.place = claimant.queuedAt
        // An expired token may come from a restored backup, and higher ones may have been granted since. So the claim
        // is queued again at its place, and gets a new token. Its entry is held if the reply to that write was lost or
        // came too late.
        if !isGranted, let stored = record[entry.owner], stored.hasUsableToken, write.age(of: stored) > stored.lifetime
        {
            entry.place = stored.place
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
                    "\"\(excerpt(name.text))\" is full: a Lease takes \(Self.maximumClaims) holders and waiters, or fewer with long labels; retry later, or use another store"
            )
        }
        self = next
        return answer
    }
}

extension RecordEntry {
    /// Whether `LockRecord.ask` would grant the claim with the token that it has now.
    fileprivate var hasUsableToken: Bool { state == .offered || state == .held }
}

extension LockRecord.Write {
    /// The time from the last write of `entry` to this one, by the server's clock.
    fileprivate func age(of entry: RecordEntry) -> Duration {
        guard let now = stamp.time, let written = entry.stamp.time else { return .zero }
        return max(.zero, now - written)
    }
}
