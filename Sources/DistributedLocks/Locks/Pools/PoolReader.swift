/// Reads from the store what one waiter of a pool needs for its ``PoolSearch``: the *tickets* of the waiters ahead, the
/// *entries* that show which resources are held, and the *offers* of holders that would yield.
///
/// One waiter of each lane (a group of equal requests) reads. If all of them read everything at each change, the cost
/// would be quadratic. So a reader puts off reading the queue, and in a large pool follows only the locks of its own
/// few resources.
///
/// Whenever the waiters ahead have changed, the entries are read again *after* the queue. A waiter adds its entries
/// before it leaves the queue, so in this order it is seen in at least one of the two.
struct PoolReader {
    private struct FollowedLock {
        let resource: ResourceName
        let subject: StatusSubject
        /// The token of the lock's holder, as ``PoolReader/entries`` has it; `nil` if the resource is free.
        var token: FencingToken?
    }

    /// How long a waiter puts off reading the queue for each *rival*, an earlier waiter that can use its resources. A
    /// rival will most likely take a free resource first, which makes the read pointless.
    private static let delayPerRival = Duration.milliseconds(10)
    private static let longestDelay = Duration.seconds(1)
    /// The number of rivals that cause no delay.
    private static let fewRivals = 4

    private let request: PoolRequest
    /// Caches each status until it may have changed. `forget()` forces a new read.
    private let follower: StatusFollower
    private var hasReadQueue = false
    /// When to read the queue again, while only earlier waiters keep this one from being served.
    private(set) var queueDue: LeaseClock.Instant?
    /// The resource locks that are followed instead of the entries; usually empty.
    private var followed: [FollowedLock] = []

    /// Whether the queue had no holder, as during a pause or a restart grace. Earlier waiters may be missing then.
    private(set) var isQueueVacant = false
    /// The waiters ahead, at the last read of the queue. Some of them may have left since.
    private(set) var earlier: [LockStatus.Participant] = []
    /// The decoded labels of `earlier`, in the same order.
    private var tickets: [PoolTicket] = []
    /// The earlier waiters that have been seen with an entry, and so are not rivals any more.
    private var served: Set<OwnerID?> = []
    private(set) var entries: LockStatus
    /// The current offers; none if the store does not report waiters to holders.
    private(set) var offers: [PoolEntry] = []
    /// Whether the last update has skipped the offers, since enough resources seemed free.
    private(set) var lacksOffers = false

    private var service: LockService { request.service }
    private var pool: PoolLocks { request.pool }

    init(_ request: PoolRequest, _ follower: StatusFollower) {
        self.request = request
        self.follower = follower
        entries = LockStatus(name: request.pool.name)
    }

    /// Reads what may have changed, and passes it to the search.
    ///
    /// - Parameters:
    ///   - search: The search of the waiter.
    ///   - isFirst: Whether the waiter holds the queue lock, and so has nobody ahead.
    ///   - isLast: Whether the wait has expired. This last read bypasses the cache, and skips the offers.
    /// - Throws: The errors of the store.
    mutating func update(_ search: inout PoolSearch, isFirst: Bool, isLast: Bool) async throws {
        if isLast {
            stopFollowingLocks()
            follower.forget()
        }
        let needsQueue = isFirst || isLast || !hasReadQueue || isQueueVacant
        if needsQueue { try await readQueue(isFirst: isFirst) }
        // The first waiter has sent no request for the queue, so it has no reply from the store yet.
        if isLast, !isFirst { request.evidence.wasAnsweredLate() }
        try await readEntries(&search)
        if isLast { return request.evidence.wasAnsweredLate() }
        try await readOffers(for: search)
        if !needsQueue, isQueueDue(search) {
            try await readQueue(isFirst: false)
            try await readEntries(&search)
            // If the queue has changed, the follower has dropped the cached offers too.
            try await readOffers(for: search)
        }
        try await startFollowingLocks(of: search)
    }

    /// Whether the queue has to be read now. Also sets or clears `queueDue`.
    private mutating func isQueueDue(_ search: PoolSearch) -> Bool {
        // Check before taking resources: a waiter that was cut off may have returned to a position ahead.
        if search.candidates.count >= request.count { return true }
        guard search.isHeldUp(offers: offers) else {
            queueDue = nil
            return false
        }
        let delay = min(Self.delayPerRival * max(0, rivals - Self.fewRivals), Self.longestDelay)
        let now = service.clock.now
        let due = queueDue ?? now.advanced(by: delay)
        queueDue = due
        return due <= now
    }

    private var rivals: Int {
        zip(earlier, tickets).count { waiter, ticket in
            let overlaps = ticket.list?.contains { pool.listIndex[$0] != nil } ?? true
            return overlaps && !served.contains(waiter.owner)
        }
    }

    private mutating func readQueue(isFirst: Bool) async throws {
        let queue = isFirst ? nil : try await service.store.status(of: pool.queueName)
        isQueueVacant = queue?.holders.isEmpty ?? false
        let queued = queue?.participants ?? []
        let ahead = Array(queued.prefix { $0.owner != request.ticket })
        hasReadQueue = true
        queueDue = nil
        guard ahead.map(\.owner) != earlier.map(\.owner) else { return }
        earlier = ahead
        tickets = ahead.map(\.poolTicket)
        served = []
        // A waiter that has left the queue has added its entries before, and the cached ones may lack them.
        follower.forget()
    }

    private mutating func readEntries(_ search: inout PoolSearch) async throws {
        await readFollowedLocks()
        if followed.isEmpty { entries = try await follower.status(of: .claims(pool.name)) }
        // The owner ID of an entry begins with the lower half of that of its ticket.
        let inside = Set(entries.holders.compactMap(\.owner?.high))
        for owner in earlier.compactMap(\.owner) where inside.contains(owner.low) { served.insert(owner) }
        search.update(entries, earlier: tickets)
    }

    /// A waiter that can take free resources saves this round trip, which each hand-over would otherwise wait for.
    private mutating func readOffers(for search: PoolSearch) async throws {
        guard service.signalsContention else { return }
        lacksOffers = search.candidates.count >= request.count
        // A reading that is kept, but not renewed, would end each wait as soon as it is due.
        guard !lacksOffers else { return follower.forget(.claims(try pool.layout.offers)) }
        offers = try await follower.status(of: .claims(pool.layout.offers)).holders.compactMap(\.poolEntry)
    }

    /// Switches from the entries to the ``PoolSearch/locksToFollow``, provided that each lock has the holder that the
    /// entries show.
    private mutating func startFollowingLocks(of search: PoolSearch) async throws {
        guard followed.isEmpty else { return }
        let layout = pool.layout
        followed = try search.locksToFollow.map { resource, token in
            FollowedLock(resource: resource, subject: .claims(try layout.lock(of: resource)), token: token)
        }
        for lock in followed {
            let status = try? await follower.status(of: lock.subject)
            guard let status, status.holders.first?.token == lock.token else { return stopFollowingLocks() }
        }
        if !followed.isEmpty { follower.forget(.claims(pool.name)) }
    }

    /// Updates the cached entries from the followed locks. That works while a lock only becomes free or passes to an
    /// earlier waiter, which will add an entry. Any other holder may have none, so it ends the following, as does an
    /// error. The caller then reads the real entries.
    private mutating func readFollowedLocks() async {
        for (index, lock) in followed.enumerated() {
            guard let status = try? await follower.status(of: lock.subject) else { return stopFollowingLocks() }
            let holder = status.holders.first
            if holder?.token == lock.token { continue }
            if let holder, !holder.isInside(earlierTickets) { return stopFollowingLocks() }
            followed[index].token = holder?.token
            setEntry(of: lock.resource, from: holder)
        }
    }

    /// The lower halves of the owner IDs of the earlier waiters.
    private var earlierTickets: Set<UInt64> { Set(earlier.compactMap(\.owner?.low)) }

    /// Replaces the cached entry of a resource with the one that `holder` will add, or removes it if there is no
    /// holder.
    private mutating func setEntry(of resource: ResourceName, from holder: LockStatus.Participant?) {
        entries.holders.removeAll { $0.poolEntry?.resource == resource }
        guard var claim = holder, let token = claim.token else { return }
        let limit = service.capabilities.maximumLabelLength
        let label = claim.holder.decoded.storingHoldMark(limit: limit).label
        let entry = PoolEntry(resource: resource, token: token, label: label)
        claim.mode = .shared
        claim.holder.label = entry.text(limit: limit)
        entries.holders.append(claim)
    }

    private mutating func stopFollowingLocks() {
        for lock in followed { follower.forget(lock.subject) }
        followed = []
    }
}
