import DistributedLocks

/// The waiters of this client for one lock, and when the server has to hear of them again.
///
/// A value without I/O. Every third of its lease, and every five seconds at the least, a heartbeat confirms a waiter:
/// then the server keeps it, and a grant whose message was lost is noticed. The first waiter of the queue also looks
/// when the lease of the holder ends, and so does the second, since the client of the first may have crashed. Those
/// behind them send their first heartbeat early: it removes dead waiters before them.
struct WaiterQueue {
    private struct Entry {
        var waiter: Waiter
        /// When the next heartbeat is due.
        var due: LeaseClock.Instant
    }

    private var entries: [OwnerID: Entry] = [:]
    /// The waiters that the present round of heartbeats has not named yet, in the order of the queue.
    private var round: ArraySlice<OwnerID> = []
    /// No heartbeat is due earlier.
    private var nextDue: LeaseClock.Instant?
    /// The waiter of this client that is the first in the queue, or the second.
    private var lookout: OwnerID?
    /// When the lock may be free without a release.
    private var lookTime: LeaseClock.Instant?
    /// The waiters that the last heartbeat has named, and whether it had the server report the next change of the lock.
    private var lastBatch: [OwnerID] = []
    private var isWatched = false
    /// Whether a holder does not hand the lock over: its release comes as an invalidation, if the server supports
    /// client-side caching.
    private var isForeign = false
    /// See ``Blocker/heartbeatInterval``.
    private var givenInterval: Duration?
    /// How much earlier heartbeats are sent, so that clients spread out.
    private let earliness: Double

    /// How many waiters one heartbeat names at the most.
    static let batch = 100
    private static let longestInterval = Duration.seconds(5)
    private static let firstInterval = Duration.seconds(1)
    private static let shortestInterval = Duration.milliseconds(100)
    private static let margin = Duration.milliseconds(1)

    /// Makes an empty queue, with jitter from `random`.
    init(random: RandomSource) {
        earliness = Double(random.next() >> 11) * 0x1p-53 / 10
    }

    /// The waiters in the order of the queue.
    var inOrder: [Waiter] { Self.ordered(entries.values.map(\.waiter)) }

    /// Whether the queue has no waiter.
    var isEmpty: Bool { entries.isEmpty }

    /// Whether the server has to be asked to report the end of the lock, since a holder does not hand it over.
    var wantsInvalidation: Bool { isForeign && lookout != nil }

    /// A waiter.
    subscript(owner: OwnerID) -> Waiter? { entries[owner]?.waiter }

    /// Adds a waiter, or notes that it still waits.
    mutating func admit(_ waiter: Waiter, _ blocker: Blocker, ahead: Int, at now: LeaseClock.Instant) {
        givenInterval = blocker.heartbeatInterval
        put(waiter, within: ahead > 1 ? Self.firstInterval : Self.longestInterval)
        note(waiter.claim.owner, ahead: ahead)
        isWatched = false
        note(blocker, at: now)
    }

    /// Takes a waiter out.
    mutating func remove(_ owner: OwnerID) -> Waiter? {
        if lookout == owner { lookout = nil }
        return entries.removeValue(forKey: owner)?.waiter
    }

    /// The server says that a waiter is the first in the queue now.
    mutating func becameFirst(_ owner: OwnerID, at now: LeaseClock.Instant) {
        guard entries[owner] != nil else { return }
        // Several readers may get this message at once, and each of them has to ask.
        if let former = lookout, former != owner, let lookTime, lookTime <= now {
            entries[former]?.due = now
            nextDue = now
        }
        lookout = owner
        lookTime = now
    }

    /// The lock has changed: if its holder does not hand it over, the first waiter looks at it.
    mutating func lockChanged(at now: LeaseClock.Instant) {
        if wantsInvalidation { lookTime = now }
    }

    /// The server may have forgotten all waiters: it has to hear of each.
    mutating func everythingChanged(at now: LeaseClock.Instant) {
        entries = entries.mapValues { Entry(waiter: $0.waiter, due: now) }
        nextDue = now
        // The failure of a heartbeat that is under way must not postpone them.
        lastBatch = []
    }

    /// When the server has to hear of waiters again.
    var nextHeartbeat: LeaseClock.Instant? {
        guard !isEmpty else { return nil }
        guard round.isEmpty else { return nextDue }
        guard let lookTime, lookout != nil else { return nextDue }
        return min(lookTime, nextDue ?? lookTime)
    }

    /// The waiters that the next heartbeat has to name, if it is sent now; none if no heartbeat is due.
    mutating func nextBatch(at now: LeaseClock.Instant) -> [OwnerID] {
        if round.isEmpty { beginRound(at: now) }
        lastBatch = []
        while lastBatch.count < Self.batch, let owner = round.popFirst() {
            guard let waiter = entries[owner]?.waiter else { continue }
            lastBatch.append(owner)
            entries[owner] = Entry(waiter: waiter, due: now.advanced(by: interval(waiter.claimant.ttl)))
        }
        if round.isEmpty { nextDue = entries.values.map(\.due).min() }
        return lastBatch
    }

    /// A heartbeat is being sent. Returns those of its waiters that still wait.
    mutating func sending(_ batch: [OwnerID]) -> [Claimant] {
        isWatched = wantsInvalidation
        return batch.compactMap { entries[$0]?.waiter.claimant }
    }

    /// The last heartbeat was not answered: it is repeated soon.
    mutating func heartbeatFailed(at now: LeaseClock.Instant) {
        for owner in lastBatch {
            guard let waiter = entries[owner]?.waiter else { continue }
            let due = now.advanced(by: min(interval(waiter.claimant.ttl), Self.longestInterval) / 2)
            entries[owner] = Entry(waiter: waiter, due: due)
            nextDue = min(nextDue ?? due, due)
        }
        lastBatch = []
    }

    /// The waiters that the server has not confirmed for three heartbeats, so that it passes them over.
    func unconfirmed(at now: LeaseClock.Instant) -> [Waiter] {
        inOrder.filter { $0.confirmed.advanced(by: Self.usualInterval($0.claimant.ttl) * 3) <= now }
    }

    private mutating func beginRound(at now: LeaseClock.Instant) {
        let looks = lookout != nil && lookTime.map { $0 <= now } ?? false
        guard looks || nextDue.map({ $0 <= now }) ?? false else { return }
        if looks { lookTime = nil }
        // Waiters that are due soon come along, and so share their heartbeats from then on.
        let due = entries.values.filter { entry in
            entry.due <= now.advanced(by: interval(entry.waiter.claimant.ttl) / 4)
                || looks && entry.waiter.claim.owner == lookout
        }
        round = Self.ordered(due.map(\.waiter)).map(\.claim.owner)[...]
    }

    /// Notes the answer to a heartbeat.
    ///
    /// - Parameters:
    ///   - answer: Its answer.
    ///   - owners: The owners that the heartbeat named.
    ///   - sent: The time just before the heartbeat was sent.
    ///   - now: The present.
    /// - Returns: The waiters that have been granted the lock, which are removed.
    mutating func heartbeatAnswered(
        _ answer: HeartbeatAnswer,
        owners: [OwnerID],
        sent: LeaseClock.Instant,
        at now: LeaseClock.Instant
    ) -> [(Waiter, FencingToken)] {
        var granted: [(Waiter, FencingToken)] = []
        givenInterval = answer.blocker.heartbeatInterval
        for (owner, place) in zip(owners, answer.places) {
            guard var waiter = entries[owner]?.waiter else { continue }
            waiter.confirmed = max(waiter.confirmed, sent)
            switch place {
            case .queued(let ahead):
                waiter.contention.ahead = ahead
                note(owner, ahead: ahead)
                put(waiter)
            case .granted(let token):
                _ = remove(owner)
                granted.append((waiter, token))
            }
        }
        note(answer.blocker, at: now)
        return granted
    }

    private mutating func put(_ waiter: Waiter, within limit: Duration = longestInterval) {
        let due = waiter.confirmed.advanced(by: min(interval(waiter.claimant.ttl), givenInterval ?? limit))
        entries[waiter.claim.owner] = Entry(waiter: waiter, due: due)
        nextDue = min(nextDue ?? due, due)
    }

    private func interval(_ ttl: Duration) -> Duration {
        (givenInterval ?? Self.usualInterval(ttl)) * (1 - earliness)
    }

    static func usualInterval(_ ttl: Duration) -> Duration {
        max(shortestInterval, min(ttl / 3, longestInterval))
    }

    private mutating func note(_ owner: OwnerID, ahead: Int) {
        if ahead == 0 || ahead == 1 && lookout == nil {
            lookout = owner
        } else if ahead > 1, lookout == owner {
            lookout = nil
        }
    }

    private mutating func note(_ blocker: Blocker, at now: LeaseClock.Instant) {
        isForeign = !blocker.handsOver
        lookTime = blocker.remaining.map { now.advanced(by: $0 + Self.margin) }
        // The server reports the end of a lock only to a client that has read it, so read it.
        if wantsInvalidation, !isWatched { lookTime = now }
    }

    /// In the order of the requests: a server that has forgotten waiters lets them join again in this order.
    private static func ordered(_ waiters: [Waiter]) -> [Waiter] {
        waiters.sorted { first, second in
            let (one, other) = (first.claimant.queuedAt, second.claimant.queuedAt)
            guard one == other else { return one < other }
            let (owner, next) = (first.claim.owner, second.claim.owner)
            return (owner.high, owner.low) < (next.high, next.low)
        }
    }
}
