import DistributedLocks

/// One waiter's position in the queue of a lock, and the speed of that queue: a value without I/O.
///
/// From these it estimates how soon the waiter's turn can come. That decides how often the waiter polls behind a
/// pooler, and whether and for how long it parks: closes its connection, while the server keeps its place. The
/// estimates only affect latency and load, since the server alone grants the lock.
struct QueuePosition: Sendable {
    static let shortestPoll = Duration.milliseconds(50)
    /// The cap on the estimated time until a waiter's turn. A queue that speeds up may wait this long for a parked one.
    private static let longestEstimate = Duration.seconds(5)

    let claim: LockClaim
    /// When the wait times out; `nil` if it never does.
    let deadline: LeaseClock.Instant?
    /// The number of waiters ahead. The server counts at most 256.
    private(set) var ahead = Int.max
    /// When the waiter last moved up.
    private(set) var lastMove = LeaseClock.Instant(offset: .zero)
    /// When the server last reported the position.
    private var lastReport: LeaseClock.Instant?
    /// How long the last move took for each place; `nil` before the first move.
    private var timePerPlace: Duration?
    /// The tables' mark at the last report; see ``Procedure/Installed/tables``.
    var tables: Int64?
    /// The holders at the last report.
    var holders: SeenHolders?

    init(_ claim: LockClaim, deadline: LeaseClock.Instant?) { (self.claim, self.deadline) = (claim, deadline) }

    /// Records a position that the server has reported.
    mutating func update(ahead count: Int, at now: LeaseClock.Instant) {
        if count < ahead {
            // Before its first move the queue may have stood still, which says nothing about its speed.
            let start = timePerPlace == nil ? lastReport : lastMove
            timePerPlace = start.map { $0.duration(to: now) / (ahead - count) }
            lastMove = now
        }
        lastReport = now
        ahead = count
    }

    /// The time between polls behind a pooler; `nil` if heartbeats are enough.
    ///
    /// The interval grows with the position, and with the time for which the queue has stood still. A waiter that polls
    /// late stalls the queue itself. The others then sleep only half as long as that stall, so such stalls die out.
    func pollInterval(at now: LeaseClock.Instant) -> Duration? {
        guard ahead > 0 else { return Self.shortestPoll }
        let standstill = lastMove.duration(to: now)
        let slow = Duration.milliseconds(500)
        let interval = max(Self.shortestPoll, min(.milliseconds(25) * ahead, slow), standstill / 2)
        return ahead == 1 ? min(interval, slow) : interval < .seconds(5) ? interval : nil
    }

    /// Whether the waiter should park, given the connections that the server has in use and their limit.
    ///
    /// Parking begins at the back of the queue once half of the connections are in use, and reaches the front when less
    /// than a tenth are free.
    func shouldPark(used: Int, of limit: Int, at now: LeaseClock.Instant) -> Bool {
        let free = limit - used
        // At the front of a moving queue the waiter would have to reconnect at once.
        if free > 0, ahead <= 1, isMoving(at: now) { return false }
        return free * 10 < limit || ahead > 1 && free < used && free - limit / 5 < ahead
    }

    private func isMoving(at now: LeaseClock.Instant) -> Bool {
        timePerPlace.map { max($0, lastMove.duration(to: now)) < Self.longestEstimate } ?? false
    }

    /// Whether the waiter should park behind a pooler in session mode, where the size of the pool is unknown.
    ///
    /// A queue that stands still is the only sign of a full pool. The first two waiters park only after a long
    /// standstill, when the holder itself may be waiting for a connection.
    func shouldParkBehindPooler(hasParked: Bool, at now: LeaseClock.Instant) -> Bool {
        let standstill = lastMove.duration(to: now)
        guard ahead > 1 else { return standstill >= .seconds(10) }
        return hasParked || standstill >= .seconds(3)
    }

    /// How long the waiter may stay parked.
    ///
    /// A login costs the server much more than a hand-over, so the waiter returns only when it expects to be first in
    /// the queue. A queue is assumed to move at most ten places a second.
    func parkingTime(isPooled: Bool = false, at now: LeaseClock.Instant) -> Duration {
        let places = min(ahead, 256)
        let shortest = Duration.milliseconds(100) * max(places, 2)
        let expected = max((timePerPlace ?? .zero) * places, lastMove.duration(to: now) / 2)
        // A pooler starts no process for a login, so the front of the queue can return often.
        let longest = isPooled && ahead <= 1 ? .seconds(1) : Self.longestEstimate
        let time = max(shortest, min(expected, longest))
        // The waiter returns before its deadline, or it could time out on a lock that it has been granted.
        return deadline.map { min(time, max(now.duration(to: $0) - .milliseconds(500), .milliseconds(200))) } ?? time
    }
}
