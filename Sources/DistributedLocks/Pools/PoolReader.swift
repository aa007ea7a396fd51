/// Reads the state of a pool for one waiter, and no more of it than that waiter needs.
///
/// Each lane has a reader. If all of them read all tickets and entries at each change, the cost would be quadratic.
struct PoolReader {
    private struct FollowedLock {
        let resource: ResourceName
        let subject: StatusSubject
        /// That of its holder, as ``PoolReader/entries`` has it.
        var token: FencingToken?
    }

    /// For each earlier waiter that can use its resources, a waiter puts off reading the queue by this time. One of
    /// those will most likely take them first.
    private static let delayPerRival = Duration.milliseconds(10)
    private static let longestDelay = Duration.seconds(1)
    /// So few rivals cause no delay.
    private static let fewRivals = 4

    private let request: PoolRequest
    private let follower: StatusFollower
    private var hasReadQueue = false
    /// When to read the queue, while the waiter is held up by earlier ones.
    private(set) var queueDue: LeaseClock.Instant?
    /// The locks that it follows instead of the entries.
    private var followed: [FollowedLock] = []

    /// Whether the queue had no holder, as during a pause or a restart grace. Earlier waiters may be missing then.
    private(set) var isQueueVacant = false
    /// The waiters ahead. Some of them may have left.
    private(set) var earlier: [LockStatus.Participant] = []
    private var tickets: [PoolTicket] = []
    /// Those of them that have had an entry, and so are no rivals.
    private var served: Set<OwnerID?> = []
    private(set) var entries: LockStatus
    /// `nil` if the store does not report waiters to holders.
    private(set) var offers: [PoolEntry]?

    private var service: LockService { request.service }
    private var pool: PoolLocks { request.pool }

    init(_ request: PoolRequest, _ follower: StatusFollower) {
        self.request = request
        self.follower = follower
        entries = LockStatus(name: request.pool.name)
    }

    /// Updates a search.
    ///
    /// - Parameters:
    ///   - search: The search of the waiter.
    ///   - isFirst: Whether the waiter holds the queue.
    ///   - isLast: Whether it is about to give up. Then only the queue and the entries are read, anew.
    /// - Throws: The errors of the store.
    mutating func update(_ search: inout PoolSearch, isFirst: Bool, isLast: Bool) async throws {
        if isLast {
            stopFollowingLocks()
            follower.forget()
        }
        let needsQueue = isFirst || isLast || !hasReadQueue || isQueueVacant
        if needsQueue { try await readQueue(isFirst: isFirst) }
        // The first waiter knows the queue without a request.
        if isLast, !isFirst { request.evidence.wasAnsweredLate() }
        try await readEntries(&search)
        if isLast { return request.evidence.wasAnsweredLate() }
        offers = try await readOffers()
        if !needsQueue, isQueueDue(search) {
            try await readQueue(isFirst: false)
            try await readEntries(&search)
            // A change of the queue has made the follower forget them too.
            offers = try await readOffers()
        }
        try await startFollowingLocks(of: search)
    }

    private mutating func isQueueDue(_ search: PoolSearch) -> Bool {
        // A waiter that was away can have returned to an earlier place.
        if search.candidates.count >= request.count { return true }
        if search.hasHolderWithoutOffers { return true }
        guard search.isHeldUp(offers: offers ?? []) else {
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
            let overlaps = ticket.list?.contains { pool.places[$0] != nil } ?? true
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
        // A waiter has its entries before it leaves, so they have to be read after the queue.
        follower.forget()
    }

    private mutating func readEntries(_ search: inout PoolSearch) async throws {
        await readFollowedLocks()
        if followed.isEmpty { entries = try await follower.status(of: .claims(pool.name)) }
        let inside = Set(entries.holders.compactMap(\.owner?.high))
        for owner in earlier.compactMap(\.owner) where inside.contains(owner.low) { served.insert(owner) }
        search.update(entries, earlier: tickets)
    }

    private func readOffers() async throws -> [PoolEntry]? {
        guard service.signalsContention else { return nil }
        do {
            return try await follower.status(of: .claims(pool.layout.offers)).holders.compactMap(\.poolEntry)
        } catch LockError.denied {
            // An access list may name only the locks of 0.2.0.
            return []
        }
    }

    /// Follows the ``PoolSearch/locksToFollow`` instead of the entries, if both agree.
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

    /// Derives the entries from the locks, while these only become free or pass to earlier waiters. Another holder may
    /// have no entry. After that, and after an error, the entries have to be read again.
    private mutating func readFollowedLocks() async {
        for (index, lock) in followed.enumerated() {
            guard let status = try? await follower.status(of: lock.subject) else { return stopFollowingLocks() }
            let holder = status.holders.first
            if holder?.token == lock.token { continue }
            if let holder, !holder.isInside(ticketsWithLists) { return stopFollowingLocks() }
            followed[index].token = holder?.token
            setEntry(of: lock.resource, from: holder)
        }
    }

    /// The lower halves of their owners. A waiter without a list may be of 0.2.0, whose entry differs.
    private var ticketsWithLists: Set<UInt64> {
        Set(zip(earlier, tickets).compactMap { waiter, ticket in ticket.list == nil ? nil : waiter.owner?.low })
    }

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
