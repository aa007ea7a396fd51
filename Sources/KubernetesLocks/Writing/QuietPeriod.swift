import DistributedLocks

/// The time in which waiters do not write, since their writes may be why a renewal is overdue.
///
/// It begins a third of a lease after a holder's last write, and ends with the renewal. Of two writes in flight the
/// earlier one wins. So the holder needs time for a waiter's last write, for its own attempt that loses against that
/// one, and for a read. A dead holder and a detached lease never renew, so the period has a limit.
///
/// If writes are slow, it also lasts while an offer is open.
struct QuietPeriod {
    /// Most waiters get no event for a renewal.
    static let pollInterval = Duration.seconds(1)
    /// Enough for a holder with a slow link, and too short to let a waiter expire.
    private static let shortest = Duration.seconds(8)
    /// The server's clock is too coarse for shorter leases.
    private static let shortestLease = Duration.seconds(5)

    /// See ``WriteLatency``.
    let latency: Duration
    let isWithdrawal: Bool

    /// No period of one holder is longer.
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

    private func ages(inLease lease: Duration) -> Range<Duration> {
        let due = lease / 3
        let end = due + min(length, lease / 2)
        // A slow write would still be in flight when the renewal is due.
        if isSlow { return (due - min(latency, lease / 12))..<end }
        // A waiter withdraws only once, and its process wants to exit.
        return (isWithdrawal ? (due + end) / 2 : due)..<end
    }
}
