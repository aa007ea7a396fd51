import DistributedLocks

/// Whether a store is likely to need its connection soon, for more than its waiters: a value without I/O.
struct RecentUse: Sendable {
    private var lastRead: LeaseClock.Instant?
    private var end: LeaseClock.Instant?

    func isBusy(at now: LeaseClock.Instant) -> Bool { now < end ?? now }

    mutating func note(_ operation: Request.Operation, at now: LeaseClock.Instant) {
        let time: Duration
        switch operation {
        case .acquire, .heartbeat, .mail, .reconnect, .park, .connections: return
        case .watch: time = Request.watchTime
        case .release, .renew, .mode, .writeNote: time = .seconds(10)
        case .status, .list, .note, .force:
            // One of these says nothing about the next.
            time = .seconds(2)
            guard let last = exchange(&lastRead, with: now), last.duration(to: now) < time else { return }
        }
        end = max(end ?? now, now.advanced(by: time))
    }
}
