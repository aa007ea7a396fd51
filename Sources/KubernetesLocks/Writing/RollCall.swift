import DistributedLocks

/// Asks several waiters at once whether they are alive. Otherwise each dead one would cost an offer.
///
/// The first waiter removes an offer as soon as it expires. If another client has to, the waiters ahead of it are
/// probably dead too. So it shortens their lifetimes, and wakes them. A live one answers with a heartbeat.
struct RollCall {
    /// Above the usual heartbeat interval: clients of version 0.3 send no extra heartbeat.
    private static let shortestTimeout = Duration.seconds(6)

    private let called: Set<OwnerID>
    private let timeout: Duration

    /// The call that a write of `client` has to make; `nil` if there is none.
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
        guard timeout < RecordEntry.shortestWaiterLifetime else { return nil }

        let end = now.advanced(by: timeout)
        self.timeout = timeout
        called = Set(ahead.filter { !$0.isCalled && end < view.expiry(of: $0) }.map(\.owner))
    }

    func apply(to annotation: inout Annotation, _ stamp: RecordEntry.Stamp, at time: UnixTime) {
        for (index, entry) in annotation.record.entries.enumerated() {
            guard entry.state == .waiting, called.contains(entry.owner) else { continue }
            annotation.record.entries[index].stamp = stamp
            annotation.record.entries[index].lifetime = timeout
            annotation.observers[entry.client] = max(annotation.observers[entry.client] ?? time, time + timeout)
        }
    }
}
