import Logging

/// One request for resources of a pool, with one ticket in its queue.
///
/// Only the locks of the resources and the entries are needed for safety. The rest gives the order.
struct PoolRequest: Sendable {
    typealias Resources = [ResourceName: Lease]

    /// Ends a request that lets an earlier waiter pass. The stand-in keeps its place until the next ticket is queued.
    struct StepBack: Error {
        let standIn: PendingLease
    }

    /// Entries that are queued side by side are granted together. After this time a drain must be between them.
    private static let entryGap = Duration.seconds(1)

    let pool: PoolLocks
    let count: Int
    let limit: WaitLimit
    let ticket: OwnerID
    let place: KeptPlace
    /// That of a request that goes next, in the queue for its resource.
    let resourcePlace: KeptPlace
    /// See ``StepBack``.
    let standIn: PendingLease?
    let evidence: PoolEvidence
    let beforeWaiting: (@Sendable (LeaseGroup) async -> Void)?
    let onQueued: @Sendable (Contention) -> Void

    var service: LockService { pool.service }

    /// The limit for an acquire that begins now.
    var rest: WaitLimit { limit.deadline.map(service.waitLimit(until:)) ?? limit }

    /// How many locks it tries at a time. Requests that do not wait go in turn, or each could take a part and all fail.
    private var width: Int { limit != .none && service.isRemote ? 16 : 1 }

    func newOwner() -> OwnerID { OwnerID(from: service.configuration.random, inside: ticket) }

    func preferredOrder() -> [ResourceName] {
        pool.pick == .first ? pool.list : service.configuration.random.shuffled(pool.list)
    }

    func lock(of resource: ResourceName) throws(LockError) -> DistributedLock {
        var options = pool.options
        options.goesNext = pool.goesNext
        return service.lock(try pool.layout.lock(of: resource), options: options)
    }

    /// The options of the claims that stand for the waiter.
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

    /// Ends the claims that have stood for a waiter that is served.
    func leaveQueue(_ claims: [PendingLease]) async {
        let leases = claims.compactMap(\.lease)
        if pool.awaitsLeaving || leases.count < claims.count {
            await PendingLease.withdraw(claims)
        } else {
            await service.sendRelease(of: leases)
        }
    }

    /// - Returns: The leases; `nil` if the request has lost a lease, and has to queue again.
    func run() async throws -> LeaseGroup? {
        do {
            let leases = try await obtain()
            guard let loss = leases.lossError else { return leases }
            await leases.release()
            throw loss
        } catch LockError.lost(_, let reason) where limit != .none && reason != .heldTooLong {
            guard rest != .none else { throw LockError.busy(pool.name, Contention()) }
            if reason == .revoked {
                place.forget()
                resourcePlace.forget()
            }
            return nil
        }
    }

    private func obtain() async throws -> LeaseGroup {
        if limit == .none { return try await tryOnce() }
        if pool.goesNext { return try await waitAhead() }
        return try await PoolWaiter.run(self)
    }

    /// A request that does not wait stays out of the queue: of several at a time, all but one would fail there.
    private func tryOnce() async throws -> LeaseGroup {
        try service.checkOpen()
        let queue = try await service.store.status(of: pool.queueName)
        let entries = try await service.store.status(of: pool.name)
        let tickets = entries.unserved(of: queue.participants).map(\.poolTicket)
        let earlier = pool.goesNext ? tickets.filter(\.goesNext) : tickets
        let taken = Set(PoolEntry.latest(in: entries).keys)
        var held: Resources = [:]
        do {
            let candidates = PoolSchedule(earlier: earlier, taken: taken).spare(count, of: preferredOrder())
            _ = try await take(from: candidates, into: &held)
            guard held.count == count else { throw LockError.busy(pool.name, Contention(ahead: earlier.count)) }
            return try await enter(held, holding: [], waitsForDrain: false)
        } catch {
            await LeaseGroup(leases: inOrder(held).map(\.value)).release()
            throw error
        }
    }

    func inOrder<Value>(_ values: [ResourceName: Value]) -> [(key: ResourceName, value: Value)] {
        values.sorted { pool.places[$0.key] ?? 0 < pool.places[$1.key] ?? 0 }
    }

    /// Tries resources, until `held` has enough or the rest cannot be enough.
    ///
    /// - Returns: Those that it could not get.
    func take(from candidates: [ResourceName], into held: inout Resources) async throws -> [ResourceName] {
        var (untried, busy) = (candidates.filter { held[$0] == nil }[...], [ResourceName]())
        var obstacle: LockError?
        while held.count < count, held.count + untried.count >= count {
            let batch = untried.prefix(min(width, count - held.count))
            untried.removeFirst(batch.count)
            let results = await tryTogether(try batch.map(lock(of:)))
            // Before any error is thrown, so that the caller releases them.
            for case (let resource, .success(let lease)) in zip(batch, results) { held[resource] = lease }
            for case (let resource, .failure(let error)) in zip(batch, results) {
                busy.append(resource)
                switch error {
                case let error as LockError where limit == .none && error.restartGrace != nil:
                    obstacle = error
                case LockError.busy:
                    break
                case let error as LockError where error.isAboutDamagedFile:
                    service.configuration.logger.warning("Skipping a resource of a pool: \(error)")
                    obstacle = error
                default:
                    guard rest != .none, service.outages.isWorthWaiting(after: error) else { throw error }
                    return busy
                }
            }
        }
        if let obstacle, held.count < count, rest == .none { throw obstacle }
        return busy
    }

    private func tryTogether(_ locks: [DistributedLock]) async -> [Result<Lease, any Error>] {
        let claims = locks.map { (lock: $0, owner: newOwner()) }
        return await service.together(claims) { [service] in try await service.acquirePart($0.lock, as: $0.owner, .none)
        }
    }

    /// Checks a resource that it has queued for. A paused waiter can have been granted it and then removed, and reads
    /// the grant before the loss.
    func confirm(_ lease: Lease) async throws(LockError) {
        guard service.capabilities.lifetime.expires else { return }
        let answers = await service.store.renew([RenewalRequest(claim: lease.record.claim, ttl: lease.record.ttl)])
        if case .refused(let reason) = answers.first { throw .lost(lease.name, reason) }
    }

    /// Adds the entries of resources. An exclusive claim on the pool's name, a drain, makes this wait or fail.
    func enter(_ held: Resources, holding others: [Lease], waitsForDrain: Bool) async throws -> LeaseGroup {
        let resources = inOrder(held).map(\.value)
        let locks = inOrder(held).map { resource, lease in
            var options = pool.options
            options.label = PoolEntry(resource: resource, token: lease.storeToken, label: pool.label)
                .text(limit: service.capabilities.maximumLabelLength)
            return service.readWriteLock(pool.name, options: options).read
        }
        var entries: [Lease] = []
        do {
            for batch in locks.batches(of: width) {
                let results = await tryTogether(batch)
                entries += results.compactMap { try? $0.get() }
                for case .failure(let error) in results { throw error }
            }
        } catch {
            await LeaseGroup(leases: exchange(&entries, with: [])).release()
            if !waitsForDrain, case LockError.busy = error { throw error }
            guard rest != .none, service.outages.isWorthWaiting(after: error) else { throw error }
            await beforeWaiting?(LeaseGroup(leases: others + resources))
        }
        while entries.isEmpty {
            entries = try await LeaseGroup(leases: resources).whileHeld { try await wait(for: locks) }
        }
        return LeaseGroup(leases: resources + entries)
    }

    /// Waits for all entries, or returns none: a drain between two of them would wait for the first one forever.
    private func wait(for locks: [DistributedLock]) async throws -> [Lease] {
        var entries: [PendingLease] = []
        do {
            for lock in locks {
                let entry = PendingLease(lock, as: newOwner(), rest)
                entries.append(entry)
                if let contention = try await entry.place(), entries.count == 1 { onQueued(contention) }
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
