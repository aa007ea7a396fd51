import DistributedLocks

/// Asks several waiters at once whether they are alive. Otherwise the lock would be offered to each dead one in turn,
/// and stay unused until that offer expires.
///
/// The first waiter removes an offer as soon as it expires. If a later waiter's client has to do that, the waiters
/// ahead of it are probably dead too. So its write shortens their lifetimes, and wakes their clients. A live waiter
/// answers with a heartbeat, and the others expire together.
struct RollCall {
    /// Longer than the usual heartbeat interval. A watch is only a hint, so a live waiter may miss the roll call, and
    /// must then keep its place with its next regular heartbeat.
    private static let shortestTimeout = Duration.seconds(6)

    private let called: Set<OwnerID>
    private let timeout: Duration

    /// The roll call that a write of `client` has to make; `nil` if no offer has expired, or if writes are too slow.
    init?(on view: LeaseView, by client: UInt64, _ moment: WriterMachine.Moment) {
        // Slow answers could keep a holder from renewing.
        guard moment.latency.low < WriteLatency.slow else { return nil }
        let now = moment.now
        let offers = view.annotation.record.holders.filter { $0.state == .offered }
        guard offers.contains(where: { view.expiry(of: $0) <= now }) else { return nil }

        let waiters = view.annotation.record.waiters
        let ahead = waiters.prefix { $0.client != client }

        // Each client needs time for a write that gets a conflict, and for its retry.
        let clients = Set(ahead.map(\.client)).count
        let timeout = max(Self.shortestTimeout, moment.latency.low * 2 * clients)
        // A waiter recognizes a roll call only by its short lifetime.
        guard timeout < RecordEntry.shortestWaiterLifetime else { return nil }

        let end = now.advanced(by: timeout)
        self.timeout = timeout
        called = Set(ahead.filter { !$0.isCalled && end < view.expiry(of: $0) }.map(\.owner))
    }

    /// Shortens the lifetimes of the called waiters. Their clients become observers, which gives them a watch event.
    func apply(to annotation: inout Annotation, _ stamp: RecordEntry.Stamp, at time: UnixTime) {
        for (index, entry) in annotation.record.entries.enumerated() {
            guard entry.state == .waiting, called.contains(entry.owner) else { continue }
            annotation.record.entries[index].stamp = stamp
            annotation.record.entries[index].lifetime = timeout
            annotation.observers[entry.client] = max(annotation.observers[entry.client] ?? time, time + timeout)
        }
    }
}
