import DistributedLocks

/// The time in which waiters do not write to a Lease, so that a holder's renewal gets through.
///
/// All writes are compare-and-swap, and of two in flight the earlier one wins. So the heartbeats of waiters could make
/// a holder lose its lock. The period begins when the renewal is due, a third of the lease after the holder's last
/// write, and ends with the renewal. A dead holder and a detached lease never renew, so the period has a limit. That
/// leaves time for a waiter's last write, for the holder's attempt that loses against it, for a read, and for the
/// retry.
///
/// If writes are slow, waiters also pause while the lock is offered to a waiter that has not accepted yet.
struct QuietPeriod {
    /// How often a paused writer reads the Lease. Most waiters get no watch event for a renewal.
    static let pollInterval = Duration.seconds(1)
    /// The length with fast writes: enough for a holder with a slow link, and too short to let a waiter expire.
    private static let shortest = Duration.seconds(8)
    /// Shorter leases have no quiet period, since the server's clock is too coarse for them.
    private static let shortestLease = Duration.seconds(5)

    /// How long a write takes; see ``WriteLatency/high``.
    let latency: Duration
    /// Whether the write in question removes a claim.
    let isWithdrawal: Bool

    /// An upper bound of the period of one holder.
    var longest: Duration { latency + length }
    var isSlow: Bool { latency >= WriteLatency.slow }

    private var length: Duration { max(Self.shortest, latency * 4) }

    func isOn(in view: LeaseView, at now: LeaseClock.Instant) -> Bool {
        view.annotation.record.holders.contains { holder in
            if holder.state == .offered { return isSlow && now < view.expiry(of: holder) }
            guard holder.state == .held, holder.lifetime >= Self.shortestLease else { return false }
            return ages(inLease: holder.lifetime).contains(view.age(of: holder, at: now))
        }
    }

    /// The ages of a holder's last write at which waiters pause.
    private func ages(inLease lease: Duration) -> Range<Duration> {
        let due = lease / 3
        let end = due + min(length, lease / 2)
        // The period begins earlier, since a slow write would still be in flight when the renewal is due.
        if isSlow { return (due - min(latency, lease / 12))..<end }
        // A withdrawal pauses only in the second half: it is a single write, and its process wants to exit.
        return (isWithdrawal ? (due + end) / 2 : due)..<end
    }
}
