import Logging

/// One attempt to get `count` resources of a pool, all or none. It has the steps that all kinds of request share;
/// ``PoolWaiter`` has the ordinary wait.
///
/// A waiting request joins the pool's queue with a *ticket*, a claim whose label says what it wants. In its turn it
/// takes the exclusive lock of each resource, adds an *entry* for each (a shared claim on the pool's name), and leaves
/// the queue. Safety rests only on the last two kinds of claim: the locks exclude other jobs, and the entries exclude a
/// *drain*, an exclusive lock on the whole pool. The queue only provides the order.
struct PoolRequest: Sendable {
    typealias Resources = [ResourceName: Lease]

    /// Thrown to give up the head of the queue to an earlier waiter that has returned after an outage. The stand-in is
    /// a second queued claim, which keeps the request's position until its next ticket is queued.
    struct StepBack: Error {
        let standIn: PendingLease
    }

    /// Entries that are queued next to each other are granted together. If one lags by this time, a drain must be
    /// queued between them.
    private static let entryGap = Duration.seconds(1)

    let pool: PoolLocks
    let count: Int
    let limit: WaitLimit
    /// The owner ID of the ticket.
    let ticket: OwnerID
    /// The position in the pool's queue, which passes from one attempt to the next.
    let place: KeptPlace
    /// The position in the queue of the resource's own lock, for a request that goes next (`--next`).
    let resourcePlace: KeptPlace
    /// The stand-in that the previous attempt has left; see ``StepBack``.
    let standIn: PendingLease?
    let evidence: PoolEvidence
    let beforeWaiting: (@Sendable (LeaseGroup) async -> Void)?
    let onQueued: @Sendable (Contention) -> Void

    var service: LockService { pool.service }

    /// What is left of `limit` for an acquire that begins now; `none` once the deadline has passed.
    var remainingLimit: WaitLimit { limit.deadline.map(service.waitLimit(until:)) ?? limit }

    /// How many locks are tried concurrently. A request that does not wait tries one at a time, or several such
    /// requests could each take a part of the resources, and all fail.
    private var batchSize: Int { limit != .none && service.isRemote ? 16 : 1 }

    /// An owner ID that begins with the lower half of the ticket's, by which other clients link a claim to this
    /// request.
    func newOwner() -> OwnerID { OwnerID(from: service.configuration.random, inside: ticket) }

    func preferredOrder() -> [ResourceName] {
        pool.pick == .first ? pool.list : service.configuration.random.shuffled(pool.list)
    }

    func lock(of resource: ResourceName) throws(LockError) -> DistributedLock {
        var options = pool.options
        options.goesNext = pool.goesNext
        return service.lock(try pool.layout.lock(of: resource), options: options)
    }

    /// The options of the claims that represent the waiter: a short lease, and the ticket as the label.
    var ticketOptions: LockOptions {
        let ticket = pool.ticket(count: count)
        return service.briefOptions(
            ttl: pool.options.ttl,
            label: ticket.text(limit: service.capabilities.maximumLabelLength)
        )
    }

    func joinQueue(as owner: OwnerID, onChange: @escaping @Sendable () -> Void = {}) -> PendingLease {
        let queue = service.lock(pool.queueName, options: ticketOptions)
        return PendingLease(queue, as: owner, at: place, limit, onChange: onChange)
    }

    /// Ends the ticket and the other queue claims of a waiter that has its resources. Awaits the store's reply only if
    /// the pool asks for that, or if a claim is still pending and has to be cancelled.
    func leaveQueue(_ claims: [PendingLease]) async {
        let leases = claims.compactMap(\.lease)
        if pool.awaitsTicketRemoval || leases.count < claims.count {
            await PendingLease.withdraw(claims)
        } else {
            await service.sendRelease(of: leases)
        }
    }

    /// Makes the attempt.
    ///
    /// - Returns: The leases; `nil` if the request has lost a lease, and has to queue again.
    /// - Throws: A conflict, or the errors of the store.
    func run() async throws -> LeaseGroup? {
        do {
            let leases = try await obtain()
            guard let loss = leases.lossError else { return leases }
            await leases.release()
            throw loss
        } catch LockError.lost(_, let reason) where limit != .none && reason != .heldTooLong {
            guard remainingLimit != .none else { throw LockError.busy(pool.name, Contention()) }
            // A waiter that was removed by force queues again at the end.
            if reason == .revoked {
                place.forget()
                resourcePlace.forget()
            }
            return nil
        }
    }

    private func obtain() async throws -> LeaseGroup {
        if limit == .none { return try await tryOnce() }
        if pool.goesNext { return try await acquireNext() }
        return try await PoolWaiter.run(self)
    }

    /// Takes resources without waiting, and only those that the waiters can spare. The request stays out of the queue:
    /// if several tried its lock at once, all but one would fail, even in an idle pool.
    private func tryOnce() async throws -> LeaseGroup {
        try service.checkOpen()
        let view = try await pool.readView(sharing: service.poolReads.viewsOfTries)
        let tickets = view.waiters.map(\.ticket)
        let earlier = pool.goesNext ? tickets.filter(\.goesNext) : tickets
        var held: Resources = [:]
        do {
            let candidates = PoolSchedule(earlier: earlier, taken: view.taken).spare(count, of: preferredOrder())
            _ = try await take(from: candidates, into: &held)
            guard held.count == count else { throw LockError.busy(pool.name, Contention(ahead: earlier.count)) }
            return try await addEntries(for: held, holding: [], waitsForDrain: false)
        } catch {
            await release(held)
            throw error
        }
    }

    /// Sorts by the order of the pool's list.
    func inOrder<Value>(_ values: [ResourceName: Value]) -> [(key: ResourceName, value: Value)] {
        values.sorted { pool.listIndex[$0.key] ?? 0 < pool.listIndex[$1.key] ?? 0 }
    }

    /// Tries the locks of the candidates without waiting, until `held` has `count` resources or too few candidates are
    /// left. The caller releases `held`, also after an error.
    ///
    /// - Returns: The candidates that were tried in vain.
    func take(from candidates: [ResourceName], into held: inout Resources) async throws -> [ResourceName] {
        var (untried, busy) = (candidates.filter { held[$0] == nil }[...], [ResourceName]())
        // A cause other than contention, which is reported if the request has no time left to wait.
        var obstacle: LockError?
        while held.count < count, held.count + untried.count >= count {
            let batch = untried.prefix(min(batchSize, count - held.count))
            untried.removeFirst(batch.count)
            let results = await tryTogether(try batch.map(lock(of:)))
            // Successes are recorded before any error is thrown, so that the caller releases them.
            for case (let resource, .success(let lease)) in zip(batch, results) { held[resource] = lease }
            for case (let resource, .failure(let error)) in zip(batch, results) {
                busy.append(resource)
                switch error {
                case LockError.busy:
                    break
                case let error as LockError where error.isAboutDamagedFile:
                    service.configuration.logger.warning("Skipping a resource of a pool: \(error)")
                    obstacle = error
                default:
                    guard remainingLimit != .none, service.outages.isWorthWaiting(after: error) else { throw error }
                    return busy
                }
            }
        }
        if let obstacle, held.count < count, remainingLimit == .none { throw obstacle }
        return busy
    }

    private func tryTogether(_ locks: [DistributedLock]) async -> [Result<Lease, any Error>] {
        let claims = locks.map { (lock: $0, owner: newOwner()) }
        return await service.together(claims) { [service] in try await service.acquirePart($0.lock, as: $0.owner, .none)
        }
    }

    /// Checks by a renewal that a resource which the request has queued for is still held. A paused process can be
    /// granted the lock and then be removed, and on resuming it reads the grant before the loss.
    func confirm(_ lease: Lease) async throws(LockError) {
        guard service.capabilities.lifetime.expires else { return }
        let answers = await service.store.renew([RenewalRequest(claim: lease.record.claim, ttl: lease.record.ttl)])
        if case .refused(let reason) = answers.first { throw .lost(lease.name, reason) }
    }

    /// Adds an entry for each held resource, and returns the leases of the resources followed by those of the entries.
    ///
    /// A drain blocks entries. With `waitsForDrain` the request then waits and keeps its resources; otherwise it throws
    /// `busy`. `others` are further leases of the request, which are only passed to `beforeWaiting`.
    func addEntries(for held: Resources, holding others: [Lease], waitsForDrain: Bool) async throws -> LeaseGroup {
        let resources = inOrder(held).map(\.value)
        let locks = inOrder(held).map { resource, lease in
            var options = pool.options
            options.label = PoolEntry(resource: resource, token: lease.storeToken, label: pool.label)
                .text(limit: service.capabilities.maximumLabelLength)
            return service.readWriteLock(pool.name, options: options).read
        }
        var entries: [Lease] = []
        do {
            for batch in locks.batches(of: batchSize) {
                let results = await tryTogether(batch)
                entries += results.compactMap { try? $0.get() }
                for case .failure(let error) in results { throw error }
            }
        } catch {
            await LeaseGroup(leases: exchange(&entries, with: [])).release()
            if !waitsForDrain, case LockError.busy = error { throw error }
            guard remainingLimit != .none, service.outages.isWorthWaiting(after: error) else { throw error }
            await beforeWaiting?(LeaseGroup(leases: others + resources))
        }
        while entries.isEmpty {
            entries = try await LeaseGroup(leases: resources).whileHeld { try await wait(for: locks) }
        }
        return LeaseGroup(leases: resources + entries)
    }

    /// Queues for all entries, and returns all or none. If a drain is queued between two of them, it waits for the
    /// first while the second waits for the drain. So a partial result is released, and the caller queues again.
    private func wait(for locks: [DistributedLock]) async throws -> [Lease] {
        var entries: [PendingLease] = []
        do {
            for lock in locks {
                let entry = PendingLease(lock, as: newOwner(), remainingLimit)
                entries.append(entry)
                if let contention = try await entry.waitUntilQueued(), entries.count == 1 { onQueued(contention) }
            }
            try await withThrowingTaskGroup(of: Void.self) { group in
                for entry in entries { group.addTask { _ = try await entry.value() } }
                try await group.next()
                group.cancelAll()
            }
            let end = service.clock.now.advanced(by: Self.entryGap)
            for entry in entries { await entry.wait(until: end, on: service.clock) }
            let leases = try entries.compactMap { try $0.result?.get() }
            if leases.count == locks.count { return leases }
            try Task.checkCancellation()
        } catch {
            await PendingLease.withdraw(entries)
            throw error
        }
        await PendingLease.withdraw(entries)
        return []
    }
}
