import DistributedLocks

/// Makes the holders of one Lease renew one after another, the earliest expiry first. A value without I/O.
///
/// Readers and semaphore holders all renew by compare-and-swap on the same Lease, and of two writes in flight the
/// earlier one wins. If writes are slow, a lease has room for only a few attempts, and a holder could lose them all. So
/// each client computes the same order from the record, and waits for the holders ahead of its own. Exclusion does not
/// depend on the turns.
struct HolderTurns: Sendable {
    /// The write latency from which turns are used. With faster writes, a random backoff is enough.
    private static let shortestWrite = Duration.milliseconds(250)
    /// Another holder gets a turn only once its lease has less than this left, plus three writes for each holder.
    private static let reserve = Duration.seconds(30)

    /// The version of the Lease that the awaited renewal should replace, and since when this client has waited for it.
    private var turn: (version: UInt64, start: LeaseClock.Instant)?
    /// The stamps of the holders that have not used their turns, and are skipped. They may be dead or detached.
    private var skipped: Set<RecordEntry.Stamp> = []
    private var hasConflicted = false
    /// Whether writes are slow enough for turns, which then replace the backoff.
    private(set) var areInUse = false

    /// Records that a write of this client got a conflict, `time` after it was sent.
    mutating func conflicted(after time: Duration) {
        hasConflicted = true
        if time >= WriteLatency.slow { areInUse = true }
    }

    /// Until when the renewals in `draft` wait, unless the Lease changes; `nil` if they are sent at once.
    mutating func waitEnd(for draft: LeaseDraft, on view: LeaseView, client: UInt64, _ moment: WriterMachine.Moment)
        -> LeaseClock.Instant?
    {
        let now = moment.now
        areInUse = moment.latency.high >= Self.shortestWrite
        guard areInUse, let version = view.object?.version else { return nil }
        guard let own = draft.renewed.min(by: Self.expiresEarlier) else { return nil }
        // The last quarter of the lease is reserved for this client's own write, whatever the others do.
        let limit = view.expiry(of: own).advanced(by: .zero - own.lifetime / 4)
        guard now < limit else { return nil }

        let latency = moment.latency.high
        let others = draft.before.record.holders.filter { $0.state == .held && $0.client != client }
        let horizon = Self.reserve + latency * 3 * others.count
        let due = others.filter { Self.isDue($0, within: horizon, at: view.server.latest(at: now)) }
        let ahead = due.filter { Self.expiresEarlier($0, own) }.sorted(by: Self.expiresEarlier)

        for holder in ahead where !skipped.contains(holder.stamp) {
            let end = startOfTurn(on: version, at: now).advanced(by: lengthOfTurn(latency))
            if now < end { return min(end, limit) }
            skipped.insert(holder.stamp)
            turn = nil
        }
        return nil
    }

    /// A turn is a little longer than one write. After a conflict it lasts two, since the next holder may still be busy
    /// with a write that has lost, too.
    private func lengthOfTurn(_ latency: Duration) -> Duration {
        hasConflicted && skipped.isEmpty ? latency * 2 : latency * 5 / 4
    }

    private mutating func startOfTurn(on version: UInt64, at now: LeaseClock.Instant) -> LeaseClock.Instant {
        if let turn, turn.version == version { return turn.start }
        turn = (version, now)
        return now
    }

    /// Whether a holder renews soon. It does so after a third of its lease, but counts from a quarter: a write that
    /// begins shortly before the renewal would conflict with it.
    private static func isDue(_ holder: RecordEntry, within horizon: Duration, at time: UnixTime) -> Bool {
        expiry(of: holder) - time < min(holder.lifetime * 3 / 4, horizon)
    }

    private static func expiresEarlier(_ first: RecordEntry, _ second: RecordEntry) -> Bool {
        (expiry(of: first), first.stamp.write) < (expiry(of: second), second.stamp.write)
    }

    /// The expiry according to the record, not to this client's clock, so that all clients find the same order.
    private static func expiry(of holder: RecordEntry) -> UnixTime {
        (holder.stamp.time ?? UnixTime(microseconds: 0)) + holder.lifetime
    }
}
