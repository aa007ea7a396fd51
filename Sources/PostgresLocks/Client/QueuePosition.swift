import DistributedLocks

/// What the server has last said about a waiter, and so how soon its turn can come: a value without I/O.
struct QueuePosition: Sendable {
    static let shortestPoll = Duration.milliseconds(50)

    let claim: LockClaim
    let deadline: LeaseClock.Instant?
    private(set) var ahead = Int.max
    /// When it has last moved up.
    private(set) var moved = LeaseClock.Instant(offset: .zero)
    /// See ``Procedure/Installed/tables``.
    var tables: Int64?
    var holders: SeenHolders?

    init(_ claim: LockClaim, deadline: LeaseClock.Instant?) { (self.claim, self.deadline) = (claim, deadline) }

    mutating func note(ahead count: Int, at now: LeaseClock.Instant) {
        if count < ahead { moved = now }
        ahead = count
    }

    /// The time between polls behind a pooler; `nil` if heartbeats are enough.
    ///
    /// A late waiter stalls the queue. The others then sleep only half as long, so such stalls die out.
    func pollInterval(at now: LeaseClock.Instant) -> Duration? {
        guard ahead > 0 else { return Self.shortestPoll }
        let (standstill, slow) = (moved.duration(to: now), Duration.milliseconds(500))
        let interval = max(Self.shortestPoll, min(.milliseconds(25) * ahead, slow), standstill / 2)
        return ahead == 1 ? min(interval, slow) : interval < .seconds(5) ? interval : nil
    }

    /// Whether others need its connection more. Waiters leave from the back, once half of the connections are in use.
    func givesWay(used: Int, of limit: Int) -> Bool {
        let free = limit - used
        return free * 10 < limit || ahead > 1 && free < used && free - limit / 5 < ahead
    }

    /// How long it may be without a connection. A queue that moves ten places a second finds it back in time.
    func absence(at now: LeaseClock.Instant) -> Duration {
        let standstill = min(moved.duration(to: now) / 2, .seconds(5))
        let usual = max(.milliseconds(100) * min(max(ahead, 2), 256), standstill)
        // It must not time out on a lock that it has been granted.
        return deadline.map { min(usual, max(now.duration(to: $0) - .milliseconds(500), .milliseconds(200))) } ?? usual
    }
}
