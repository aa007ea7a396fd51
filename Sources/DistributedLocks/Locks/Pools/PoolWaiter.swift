/// Waits in the queue of a pool until a ``PoolRequest`` has its resources. ``PoolSearch`` makes the decisions,
/// ``PoolReader`` reads the store, and this type acquires and releases the locks.
///
/// The waiter queues a *ticket* on the pool's queue lock. Unless it is first, it also queues for its *lane*, a lock
/// that all waiters with the same count and list share. Only the holders of the queue and of each lane watch the pool;
/// the others sleep, and cost no more than the waiters of a plain lock. When enough resources are free that no earlier
/// waiter can use, the waiter locks them, and adds the *entries* that show them as held. A new waiter first looks
/// whether there is room for it beside all earlier ones; see ``PoolRoom``.
///
/// A waiter holds no resource while it waits for another one, so waiters cannot deadlock each other.
///
/// The exception is a waiter behind a second *drain*, an exclusive lock on the whole pool: it keeps the resources that
/// it has taken. If it is paused at that point, they stay locked until their leases end.
struct PoolWaiter {
    /// The poll intervals of a waiter that is held up by earlier ones. It has to poll, since no store announces that a
    /// waiter has left the middle of a queue.
    private static let pauses = PollInterval(.milliseconds(10) ... .seconds(1), factor: 2)
    /// The poll interval on stores that do not signal changes.
    private static let polls = PollInterval.fixed(.milliseconds(250))
    /// How many reads in a row may fail. Failures from an outage, or from a paused process that blocks a lock file, do
    /// not count.
    private static let maximumFailures = 10

    private let request: PoolRequest
    /// The ticket's claim on the queue lock. It is granted when this waiter is the first.
    private let ticketClaim: PendingLease
    private var lane: PendingLease?
    /// The claims on those resource locks that the waiter queues for; see ``PoolSearch/toQueueFor(offers:at:)``.
    private var awaited: [ResourceName: PendingLease] = [:]
    private var held: PoolRequest.Resources = [:]
    private var search: PoolSearch
    private let follower: StatusFollower
    private var reader: PoolReader
    private var contention = Contention()
    private var pause = pauses
    private var failures = 0
    private var hasWaitedForDrain = false
    private var hasCheckedTurn = false
    /// What was last passed to `onQueued` and `beforeWaiting`, so that only changes are reported.
    private var reported: (isFirst: Bool?, leases: [OwnerID]) = (nil, [])

    private var service: LockService { request.service }
    private var pool: PoolLocks { request.pool }
    private var offers: [PoolEntry] { reader.offers }
    private var leases: [Lease] { [ticketClaim.lease, lane?.lease].compactMap(\.self) }
    /// Whether this waiter watches the pool: it holds the queue or its lane, has left or lost its lane, or cannot have
    /// one.
    private var isWatching: Bool { ticketClaim.result != nil || lane.map { $0.result != nil } ?? true }

    private init(_ request: PoolRequest) {
        self.request = request
        search = PoolSearch(request.count, of: request.preferredOrder())
        follower = StatusFollower(request.service, polls: Self.polls)
        reader = PoolReader(request, follower)
        ticketClaim = request.joinQueue(as: request.ticket, onChange: follower.waker)
    }

    /// Waits for the resources, and leaves the queue. After an error it withdraws all its claims.
    ///
    /// - Returns: The leases of the resources and their entries.
    /// - Throws: ``LockError/lost(_:_:)`` if the waiter has lost its ticket; ``PoolRequest/StepBack``.
    static func run(_ request: PoolRequest) async throws -> LeaseGroup {
        try Task.checkCancellation()
        var waiter = PoolWaiter(request)
        do {
            let leases = try await waiter.wait()
            await request.leaveQueue([waiter.ticketClaim, waiter.lane].compactMap(\.self))
            return leases
        } catch {
            request.evidence.failed(with: error)
            await waiter.leave()
            throw error
        }
    }

    private func leave() async {
        let pending = request.inOrder(awaited).map(\.value) + [ticketClaim, lane].compactMap(\.self)
        await PendingLease.withdraw(pending, and: request.inOrder(held).map(\.value))
    }

    private mutating func wait() async throws -> LeaseGroup {
        let queued = try await ticketClaim.waitUntilQueued()
        // The new ticket holds the position, so the stand-in from the previous attempt can go.
        if let standIn = request.standIn { await PendingLease.withdraw([standIn]) }
        if let queued {
            contention = queued.asPoolQueue(on: service.capabilities)
            contention.ahead = contention.ahead ?? 1
            request.evidence.wasQueued(contention)
            let lock = service.lock(
                try pool.layout.lane(for: request.count, of: pool.list),
                options: request.ticketOptions
            )
            lane = PendingLease(lock, as: request.newOwner(), request.limit, onChange: follower.waker)
            // The lane is joined first, so that it has the order of the queue whether or not there is room.
            if let leases = try await request.takeFromRoom(behind: contention.ahead ?? 1) { return leases }
            try await lane?.waitUntilQueued()
        } else if ticketClaim.lease != nil, let holders = try? await service.store.status(of: pool.name) {
            // The fast path: the queue was empty, so try one plain read before setting up any watch.
            search.update(holders, earlier: [])
            if let leases = try await take() { return leases }
        }
        while true {
            if let loss = try ticketClaim.result?.get().lossError { throw loss }
            // Once the deadline has passed, the waiter makes one last attempt.
            let isLast = request.remainingLimit == .none
            var polls = false
            if isWatching {
                var isCurrent = try await read(isLast: isLast) && !reader.isQueueVacant
                if isCurrent, !isLast { isCurrent = try await isOrderRestored() }
                if isCurrent, let leases = try await take() { return leases }
                if isCurrent, !isLast, reader.lacksOffers, search.candidates.count < request.count { continue }
                if !isLast { try await queue(for: search.toQueueFor(offers: offers, at: service.clock.now)) }
                polls = !isCurrent || search.isHeldUp(offers: offers) || search.candidates.count >= request.count
            }
            guard !isLast else {
                // A ticket that is still queued fails by itself, and its error tells a timeout from an outage.
                _ = try await ticketClaim.value()
                throw LockError.busy(pool.name, Contention())
            }
            await report()
            if !polls { pause.reset() }
            let nextPoll = polls ? service.clock.now.advanced(by: pause.next()) : nil
            let queueDue = reader.queueDue.flatMap { $0 > service.clock.now ? $0 : nil }
            try await follower.waitForChange(until: request.limit.deadline, nextPoll, queueDue, search.damageRetry)
            search.retryDamaged(at: service.clock.now)
        }
    }

    /// Calls `onQueued` when the waiter begins to wait, and when it becomes the first or ceases to be.
    private mutating func report() async {
        await reportLeases()
        let isFirst = contention.ahead == 0
        if exchange(&reported.isFirst, with: isFirst) != isFirst, !hasWaitedForDrain { request.onQueued(contention) }
    }

    private mutating func reportLeases() async {
        let leases = leases
        guard leases.map(\.owner) != reported.leases, !leases.isEmpty else { return }
        reported.leases = leases.map(\.owner)
        await request.beforeWaiting?(LeaseGroup(leases: leases))
    }
}

// MARK: - After an outage

extension PoolWaiter {
    /// Whether resources may be taken again after an outage. A server keeps the positions of waiters, but the first
    /// waiter of a pool is the *holder* of the queue lock, and may have lost that lease. So the others pause until it
    /// has had time to return. A waiter that got the queue lock before the pause ended then checks once whether it has
    /// to step back.
    private mutating func isOrderRestored() async throws -> Bool {
        guard let pauseEnd = request.place.pauseEnd else { return true }
        guard service.clock.now >= pauseEnd else { return false }
        guard let lease = ticketClaim.lease, lease.record.start < pauseEnd, !hasCheckedTurn else { return true }
        hasCheckedTurn = true
        try await letEarlierWaitersPass()
        return true
    }

    /// Throws ``PoolRequest/StepBack`` if an earlier waiter has returned. A status shows no queue positions, so the
    /// waiter queues a second claim at its own position, and sees whether any waiter is ahead of that.
    private func letEarlierWaitersPass() async throws {
        let standIn = request.joinQueue(as: request.newOwner())
        if let ahead = try? await standIn.waitUntilQueued()?.ahead, ahead > 0 {
            throw PoolRequest.StepBack(standIn: standIn)
        }
        await PendingLease.withdraw([standIn])
        try Task.checkCancellation()
    }
}

// MARK: - Reading

extension PoolWaiter {
    /// Reads the state of the pool into the search.
    ///
    /// - Returns: `false` if the store has failed, and may recover.
    private mutating func read(isLast: Bool) async throws -> Bool {
        do {
            let formerCount = reader.earlier.count
            try await reader.update(&search, isFirst: ticketClaim.lease != nil, isLast: isLast)
            if reader.earlier.count != formerCount { pause.reset() }
            contention = Contention(holders: reader.entries.holders.map(\.holder), ahead: reader.earlier.count)
            if search.isHeldUp(offers: offers), reader.queueDue == nil { try await leaveLaneIfOutOfOrder() }
            failures = 0
            return true
        } catch let error as LockError where error.isTemporary && !isLast {
            if !service.outages.isWorthWaiting(after: error) { failures += 1 }
            guard failures <= Self.maximumFailures else { throw error }
            follower.forget()
            return false
        }
    }

    /// Leaves the lane if an earlier waiter is queued for it. Two waiters that arrive together can enter the queue and
    /// the lane in different orders, and would then wait for each other. The later one goes on to watch without a lane.
    private mutating func leaveLaneIfOutOfOrder() async throws {
        guard let own = lane, let lease = own.lease else { return }
        let list = PoolTicket(of: lease.holder)?.list.map(Set.init)
        let similar = Set(
            reader.earlier.dropFirst().filter { $0.poolTicket.list.map(Set.init) == list }.compactMap(\.owner?.low)
        )
        guard !similar.isEmpty else { return }
        guard try await service.store.status(of: lease.name).waiters.contains(where: { $0.isInside(similar) }) else {
            return
        }
        lane = nil
        await PendingLease.withdraw([own])
    }
}

// MARK: - Taking

extension PoolWaiter {
    /// Takes all resources and adds their entries, or returns `nil` and holds none.
    private mutating func take() async throws -> LeaseGroup? {
        // First collect the resource locks that the waiter has queued for and been granted.
        for (resource, pending) in request.inOrder(awaited) {
            if case .failure(let error as LockError) = pending.result, error.isAboutDamagedFile {
                guard search.wasDamaged(resource, at: service.clock.now) else { throw error }
                awaited[resource] = nil
                continue
            }
            guard let lease = try pending.result?.get() else { continue }
            search.wasGranted(resource, lease.storeToken)
            if await service.isAwaitedByNext(lease) {
                awaited[resource] = nil
                await PendingLease.withdraw([pending])
            } else if held.count < request.count, search.candidates.contains(resource) {
                try await request.confirm(lease)
                held[resource] = lease
                awaited[resource] = nil
            }
        }
        // Trying a lock that the waiter itself queues for would fail on its own claim.
        for resource in search.candidates where awaited[resource] != nil { search.wasBusy(resource) }
        for resource in try await request.take(from: search.candidates, into: &held) { search.wasBusy(resource) }
        guard held.count == request.count else {
            await releaseResources()
            return nil
        }
        try await queue(for: [])
        do {
            // A drain (an exclusive lock on the whole pool) blocks the entries. For the first drain the waiter releases
            // its resources. Behind a second one it keeps them, or drains could starve it.
            let all = try await request.addEntries(for: held, holding: leases, waitsForDrain: hasWaitedForDrain)
            held = [:]
            return all
        } catch LockError.busy {
        } catch LockError.lost(_, let reason) where reason != .heldTooLong {}
        await releaseResources()
        try await waitForDrain()
        return nil
    }

    /// Waits until the drain has ended, by acquiring a shared claim on the pool's name and releasing it at once.
    private mutating func waitForDrain() async throws {
        await reportLeases()
        let passage = service.readWriteLock(pool.name, options: request.ticketOptions).read
        try await LeaseGroup(leases: [ticketClaim.lease].compactMap(\.self)).whileHeld { [request] in
            let owner = request.newOwner()
            let limit = request.remainingLimit
            _ = try await request.service.acquirePart(passage, as: owner, limit, request.onQueued).release()
        }
        hasWaitedForDrain = true
        follower.forget()
        follower.waker()
    }

    private mutating func releaseResources() async {
        await request.release(exchange(&held, with: [:]))
    }

    /// Queues for the locks of these resources, and withdraws from all other resource locks.
    private mutating func queue(for resources: [ResourceName]) async throws {
        let wanted = Set(resources)
        let ended = request.inOrder(awaited.filter { !wanted.contains($0.key) })
        for (resource, _) in ended { awaited[resource] = nil }
        await PendingLease.withdraw(ended.map(\.value))
        for resource in resources where awaited[resource] == nil {
            let lock = try request.lock(of: resource)
            awaited[resource] = PendingLease(lock, as: request.newOwner(), request.limit, onChange: follower.waker)
        }
    }
}
