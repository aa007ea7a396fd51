import DistributedLocks

/// Lets the holders of one Lease renew one after another, the earliest expiry first: a value without I/O.
///
/// Of two writes in flight the earlier one wins. If writes are slow, a lease has room for only a few attempts, and a
/// holder could lose them all. Exclusion does not depend on the turns.
struct HolderTurns: Sendable {
    /// With faster writes, a random backoff is enough.
    private static let shortestWrite = Duration.milliseconds(250)
    /// A holder is waited for only once it has less than this left, beyond three writes for each holder.
    private static let reserve = Duration.seconds(30)

    /// The version that the present turn should replace.
    private var turn: (version: UInt64, start: LeaseClock.Instant)?
    /// The holders that have let their turns pass. They may be dead or detached.
    private var absent: Set<RecordEntry.Stamp> = []
    private var hasConflicted = false
    /// Whether writes are slow enough for turns, which then replace the backoff.
    private(set) var areInUse = false

    /// A write of this client has lost against another one.
    mutating func conflicted(after time: Duration) {
        hasConflicted = true
        if time >= WriteLatency.slow { areInUse = true }
    }

    /// Until when the renewals of a draft wait, unless the Lease changes; `nil` if they go now.
    mutating func waitEnd(for draft: LeaseDraft, on view: LeaseView, client: UInt64, _ moment: WriterMachine.Moment)
        -> LeaseClock.Instant?
    {
        let now = moment.now
        areInUse = moment.latency.high >= Self.shortestWrite
        guard areInUse, let version = view.object?.version else { return nil }
        guard let own = draft.renewed.min(by: Self.expiresEarlier) else { return nil }
        // The last quarter is for its own write, whatever the others do.
        let limit = view.expiry(of: own).advanced(by: .zero - own.lifetime / 4)
        guard now < limit else { return nil }

        let latency = moment.latency.high
        let others = draft.before.record.holders.filter { $0.state == .held && $0.client != client }
        let horizon = Self.reserve + latency * 3 * others.count
        let due = others.filter { Self.isDue($0, within: horizon, at: view.server.latest(at: now)) }
        let ahead = due.filter { Self.expiresEarlier($0, own) }.sorted(by: Self.expiresEarlier)

        for holder in ahead where !absent.contains(holder.stamp) {
            let end = startOfTurn(on: version, at: now).advanced(by: lengthOfTurn(latency))
            if now < end { return min(end, limit) }
            absent.insert(holder.stamp)
            turn = nil
        }
        return nil
    }

    /// After a conflict, the next holder may still be busy with a write that has lost too.
    private func lengthOfTurn(_ latency: Duration) -> Duration {
        hasConflicted && absent.isEmpty ? latency * 2 : latency * 5 / 4
    }

    private mutating func startOfTurn(on version: UInt64, at now: LeaseClock.Instant) -> LeaseClock.Instant {
        if let turn, turn.version == version { return turn.start }
        turn = (version, now)
        return now
    }

    /// A holder renews after a third of its lease. A write that begins shortly before would be in its way.
    private static func isDue(_ holder: RecordEntry, within horizon: Duration, at time: UnixTime) -> Bool {
        expiry(of: holder) - time < min(holder.lifetime * 3 / 4, horizon)
    }

    private static func expiresEarlier(_ first: RecordEntry, _ second: RecordEntry) -> Bool {
        (expiry(of: first), first.stamp.write) < (expiry(of: second), second.stamp.write)
    }

    /// By the record alone, so that all clients find the same order.
    private static func expiry(of holder: RecordEntry) -> UnixTime {
        (holder.stamp.time ?? UnixTime(microseconds: 0)) + holder.lifetime
    }
}
