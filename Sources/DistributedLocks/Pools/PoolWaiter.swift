/// Takes a ``PoolRequest`` through the queue: the shell of a ``PoolSearch``.
///
/// Only the first waiter and the holder of each lane watch the pool. The others cost as much as the waiters of a lock.
/// A waiter holds no resource while it waits for another one.
struct PoolWaiter {
    /// No store announces that a waiter has left the middle of a queue. So one that is held up by others polls.
    private static let pauses = PollInterval(.milliseconds(10) ... .seconds(1), factor: 2)
    /// For stores without signals.
    private static let polls = PollInterval.fixed(.milliseconds(250))
    /// How many reads in a row may fail, apart from an outage and a paused writer.
    private static let mostFailures = 10

    private let request: PoolRequest
    private let turn: PendingLease
    private var lane: PendingLease?
    /// The resources that it queues for.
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
    /// What the callbacks know.
    private var reported: (isFirst: Bool?, leases: [OwnerID]) = (nil, [])

    private var service: LockService { request.service }
    private var pool: PoolLocks { request.pool }
    private var offers: [PoolEntry]? { reader.offers }
    private var leases: [Lease] { [turn.lease, lane?.lease].compactMap(\.self) }
    /// A waiter that has lost its lane, or cannot have one, watches too.
    private var isWatching: Bool { turn.result != nil || lane.map { $0.result != nil } ?? true }

    private init(_ request: PoolRequest) {
        self.request = request
        search = PoolSearch(request.count, of: request.preferredOrder())
        follower = StatusFollower(request.service, polls: Self.polls)
        reader = PoolReader(request, follower)
        turn = request.joinQueue(as: request.ticket, onChange: follower.waker)
    }

    /// - Returns: The leases of the resources and their entries.
    /// - Throws: ``LockError/lost(_:_:)`` if it has lost its ticket; ``PoolRequest/StepBack``.
    static func run(_ request: PoolRequest) async throws -> LeaseGroup {
        try Task.checkCancellation()
        var waiter = PoolWaiter(request)
        do {
            let leases = try await waiter.wait()
            await request.leaveQueue([waiter.turn, waiter.lane].compactMap(\.self))
            return leases
        } catch {
            request.evidence.failed(with: error)
            await waiter.leave()
            throw error
        }
    }

    private func leave() async {
        let pending = request.inOrder(awaited).map(\.value) + [turn, lane].compactMap(\.self)
        await PendingLease.withdraw(pending, and: request.inOrder(held).map(\.value))
    }

    private mutating func wait() async throws -> LeaseGroup {
        let queued = try await turn.place()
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
            try await lane?.place()
        } else if turn.lease != nil, let holders = try? await service.store.status(of: pool.name) {
            // The usual case needs no watch.
            search.update(holders, earlier: [])
            if let leases = try await take() { return leases }
        }
        while true {
            if let loss = try turn.result?.get().lossError { throw loss }
            let isLast = request.rest == .none
            var polls = false
            if isWatching {
                var isCurrent = try await read(isLast: isLast) && !reader.isQueueVacant
                if isCurrent, !isLast { isCurrent = try await isOrderRestored() }
                if isCurrent, let leases = try await take() { return leases }
                if !isLast { try await queue(for: search.toQueueFor(offers: offers, at: service.clock.now)) }
                polls = !isCurrent || search.isHeldUp(offers: offers ?? []) || search.candidates.count >= request.count
            }
            guard !isLast else {
                // The store knows whether this is a timeout or an outage.
                _ = try await turn.value()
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
    /// Whether the former first waiter has had the time to return. The server does not wait for it, since it was a
    /// holder there.
    private mutating func isOrderRestored() async throws -> Bool {
        guard let pauseEnd = request.place.pauseEnd else { return true }
        guard service.clock.now >= pauseEnd else { return false }
        guard let lease = turn.lease, lease.record.start < pauseEnd, !hasCheckedTurn else { return true }
        hasCheckedTurn = true
        try await letEarlierWaitersPass()
        return true
    }

    /// A status shows no places. So a second claim at its own place finds out whether an earlier waiter is back.
    private func letEarlierWaitersPass() async throws {
        let standIn = request.joinQueue(as: request.newOwner())
        if let ahead = try? await standIn.place()?.ahead, ahead > 0 { throw PoolRequest.StepBack(standIn: standIn) }
        await PendingLease.withdraw([standIn])
        try Task.checkCancellation()
    }
}

// MARK: - Reading

extension PoolWaiter {
    /// Updates the search.
    ///
    /// - Returns: `false` if the store has failed, and may recover.
    private mutating func read(isLast: Bool) async throws -> Bool {
        do {
            let formerCount = reader.earlier.count
            try await reader.update(&search, isFirst: turn.lease != nil, isLast: isLast)
            if reader.earlier.count != formerCount { pause.reset() }
            contention = Contention(holders: reader.entries.holders.map(\.holder), ahead: reader.earlier.count)
            if search.isHeldUp(offers: offers ?? []), reader.queueDue == nil { try await passLane() }
            failures = 0
            return true
        } catch let error as LockError where error.isTemporary && !isLast {
            if !service.outages.isWorthWaiting(after: error) { failures += 1 }
            guard failures <= Self.mostFailures else { throw error }
            follower.forget()
            return false
        }
    }

    /// Two waiters that arrive together can enter the queue and the lane in different orders. Then the later one leaves
    /// the lane, and watches without it.
    private mutating func passLane() async throws {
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
    /// Takes all resources, or none.
    private mutating func take() async throws -> LeaseGroup? {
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
        // It would be in its own way at a lock that it queues for.
        for resource in search.candidates where awaited[resource] != nil { search.wasBusy(resource) }
        for resource in try await request.take(from: search.candidates, into: &held) { search.wasBusy(resource) }
        guard held.count == request.count else {
            await releaseResources()
            return nil
        }
        try await queue(for: [])
        do {
            // Behind one drain it holds nothing. Behind the next it keeps its resources, or drains could starve it.
            let all = try await request.enter(held, holding: leases, waitsForDrain: hasWaitedForDrain)
            held = [:]
            return all
        } catch LockError.busy {
        } catch LockError.lost(_, let reason) where reason != .heldTooLong {}
        await releaseResources()
        try await waitForDrain()
        return nil
    }

    private mutating func waitForDrain() async throws {
        await reportLeases()
        let passage = service.readWriteLock(pool.name, options: request.ticketOptions).read
        try await LeaseGroup(leases: [turn.lease].compactMap(\.self)).whileHeld { [request] in
            _ = try await request.service.acquirePart(passage, as: request.newOwner(), request.rest, request.onQueued)
                .release()
        }
        hasWaitedForDrain = true
        follower.forget()
        follower.waker()
    }

    private mutating func releaseResources() async {
        await LeaseGroup(leases: request.inOrder(exchange(&held, with: [:])).map(\.value)).release()
    }

    /// Queues for these resources, and for no others.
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
