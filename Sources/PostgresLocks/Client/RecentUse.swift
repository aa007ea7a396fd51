import DistributedLocks

/// Predicts from a store's recent requests whether it will need its connection again soon: a value without I/O.
///
/// A busy store does not park, which means to close its connection while it only waits for locks. Acquires and
/// heartbeats never make a store busy, or no waiter could park.
struct RecentUse: Sendable {
    private var lastRead: LeaseClock.Instant?
    private var busyUntil: LeaseClock.Instant?

    func isBusy(at now: LeaseClock.Instant) -> Bool { now < busyUntil ?? now }

    /// Records a request that is being sent.
    mutating func record(_ operation: Request.Operation, at now: LeaseClock.Instant) {
        let time: Duration
        switch operation {
        case .acquire, .heartbeat, .mail, .reconnect, .park, .connections, .standbys: return
        case .watch: time = Request.watchTime
        case .release, .renew, .mode, .writeNote: time = .seconds(10)
        case .status, .list, .note, .force:
            // A single request of this kind predicts no further one. Only two within a short time count.
            time = .seconds(2)
            guard let last = exchange(&lastRead, with: now), last.duration(to: now) < time else { return }
        }
        busyUntil = max(busyUntil ?? now, now.advanced(by: time))
    }
}
