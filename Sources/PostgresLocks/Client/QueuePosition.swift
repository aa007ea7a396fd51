import DistributedLocks

/// What the server has last said about a waiter, and so how soon its turn can come: a value without I/O.
struct QueuePosition: Sendable {
    static let shortestPoll = Duration.milliseconds(50)
    /// A queue that speeds up waits this long for a parked waiter.
    private static let longestGuess = Duration.seconds(5)

    let claim: LockClaim
    let deadline: LeaseClock.Instant?
    private(set) var ahead = Int.max
    /// When it has last moved up.
    private(set) var moved = LeaseClock.Instant(offset: .zero)
    /// When the server has last reported the position.
    private var seen: LeaseClock.Instant?
    /// How long its last move took for each place.
    private var pace: Duration?
    /// See ``Procedure/Installed/tables``.
    var tables: Int64?
    var holders: SeenHolders?

    init(_ claim: LockClaim, deadline: LeaseClock.Instant?) { (self.claim, self.deadline) = (claim, deadline) }

    mutating func note(ahead count: Int, at now: LeaseClock.Instant) {
        if count < ahead {
            // Before its first move the queue may have stood still, which says nothing about its speed.
            let start = pace == nil ? seen : moved
            pace = start.map { $0.duration(to: now) / (ahead - count) }
            moved = now
        }
        seen = now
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
    func givesWay(used: Int, of limit: Int, at now: LeaseClock.Instant) -> Bool {
        let free = limit - used
        // It would be back at once.
        if free > 0, ahead <= 1, isMoving(at: now) { return false }
        return free * 10 < limit || ahead > 1 && free < used && free - limit / 5 < ahead
    }

    private func isMoving(at now: LeaseClock.Instant) -> Bool {
        pace.map { max($0, moved.duration(to: now)) < Self.longestGuess } ?? false
    }

    /// Whether it gives way behind a pooler in session mode. The first two waiters leave only if the holder itself may
    /// be waiting for the pool.
    func leavesPool(hasParked: Bool, at now: LeaseClock.Instant) -> Bool {
        let standstill = moved.duration(to: now)
        guard ahead > 1 else { return standstill >= .seconds(10) }
        return hasParked || standstill >= .seconds(3)
    }

    /// How long it may be without a connection. Each login costs the server much more than a hand-over, so it returns
    /// when it expects to be first in the queue. A queue is assumed to move at most ten places a second.
    func absence(isPooled: Bool = false, at now: LeaseClock.Instant) -> Duration {
        let places = min(ahead, 256)
        let shortest = Duration.milliseconds(100) * max(places, 2)
        let expected = max((pace ?? .zero) * places, moved.duration(to: now) / 2)
        // A pooler starts no process for a login, so the front of the queue can return often.
        let longest = isPooled && ahead <= 1 ? .seconds(1) : Self.longestGuess
        let usual = max(shortest, min(expected, longest))
        // It must not time out on a lock that it has been granted.
        return deadline.map { min(usual, max(now.duration(to: $0) - .milliseconds(500), .milliseconds(200))) } ?? usual
    }
}
