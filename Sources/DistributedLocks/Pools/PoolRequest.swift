/// One request for a resource of a pool.
///
/// Only the locks of the resources are needed for safety. The queue gives the order, and lets just one waiter search.
struct PoolRequest: Sendable {
    private typealias Found = (index: Int, lease: Lease)

    /// How many resources are tried before the status is read, which costs more in a large pool.
    private static let probes = 8

    let pool: PoolLocks
    let limit: WaitLimit
    let onQueued: (@Sendable (Contention) -> Void)?
    let beforeWaiting: (@Sendable (LeaseGroup) async -> Void)?

    private var service: LockService { pool.service }
    private var busy: LockError { .busy(pool.name, Contention()) }

    /// The limit for a request that begins now.
    private var rest: WaitLimit { limit.deadline.map(service.waitLimit(until:)) ?? limit }

    /// Queues again whenever the resource is lost before the work can begin.
    func run() async throws -> PoolLocks.Hold {
        while true {
            do {
                let hold = try await attempt()
                guard let loss = hold.leases.lossError else { return hold }
                await hold.leases.release()
                throw loss
            } catch LockError.lost(_, let reason) where limit != .none && reason != .heldTooLong {
                guard rest != .none else { throw busy }
                // Waits for a drain first, or it would take back at once what an operator has released by force.
                let reader = service.readWriteLock(pool.name, options: pool.queue.options).read
                try await service.acquirePart(reader, rest, onQueued).release()
            }
        }
    }

    private func attempt() async throws -> PoolLocks.Hold {
        // A request that does not wait stays out of the queue: of several at a time, all but one would fail there.
        guard limit != .none else {
            guard try await hasSpareResource(), let found = try await findFree() else { throw busy }
            return try await enter(found, holding: [])
        }
        let turn = try await service.acquirePart(pool.queue, limit) { contention in
            onQueued?(Contention(ahead: (contention.ahead ?? 0) + 1))
        }
        do {
            let hold = try await enter(try await findOrWait(holding: turn), holding: [turn])
            await turn.release()
            return hold
        } catch {
            await turn.release()
            throw error
        }
    }

    /// Whether a resource may be left when all waiters have one.
    private func hasSpareResource() async throws -> Bool {
        let queue = try await service.store.status(of: pool.queue.name)
        return queue.isIdle ? true : try await unlisted().count > queue.holders.count + queue.waiters.count
    }

    private func findOrWait(holding turn: Lease) async throws -> Found {
        do {
            if let found = try await findFree() { return found }
        } catch let error as LockError where service.outages.isOutage(error) {
            // The wait retries.
        }
        await beforeWaiting?(LeaseGroup(leases: [turn]))
        return try await waitForAny()
    }

    /// Takes a free resource: in a small pool the first one of the list.
    private func findFree() async throws -> Found? {
        let all = Array(pool.locks.indices)
        guard all.count > Self.probes else { return try await takeFirstFree(of: all[...]) }
        let random = service.configuration.random
        if let found = try await takeFirstFree(of: random.shuffled(all).prefix(Self.probes)) { return found }
        let candidates = random.shuffled(try await unlisted())
        // A waiter finds the others when it queues for them.
        return try await takeFirstFree(of: candidates.prefix(limit == .none ? candidates.count : Self.probes))
    }

    /// The resources that the status of the pool shows no holder for.
    private func unlisted() async throws -> [Int] {
        let entries = try await service.store.status(of: pool.name).holders.compactMap(\.poolEntry)
        let held = Set(entries.map { Array($0.resource.utf8) })
        return pool.resources.indices.filter { !held.contains(Array(pool.resources[$0].utf8)) }
    }

    private func takeFirstFree(of indices: ArraySlice<Int>) async throws -> Found? {
        for index in indices {
            do {
                return (index, try await service.acquirePart(pool.locks[index], .none))
            } catch LockError.busy {}
        }
        return nil
    }

    /// Queues for all resources, keeps the first grant, and withdraws from the others.
    private func waitForAny() async throws -> Found {
        let limit = rest
        let results = await withTaskGroup(of: Result<Found, any Error>.self) { group in
            for (index, lock) in pool.locks.enumerated() {
                group.addTask {
                    do {
                        return .success(
                            (index, try await service.acquirePart(lock, limit, index == 0 ? onQueued : nil))
                        )
                    } catch {
                        return .failure(error)
                    }
                }
            }
            var results: [Result<Found, any Error>] = []
            for await result in group {
                // A request that has reached its limit does not end the others, one of which may be granted.
                if case .failure(let error as LockError) = result, error.isConflict { continue }
                if results.isEmpty { group.cancelAll() }
                results.append(result)
            }
            return results
        }
        let granted = results.compactMap { try? $0.get() }
        await LeaseGroup(leases: granted.dropFirst().map(\.lease)).release()
        if let found = granted.first { return found }
        guard let failure = results.first else { throw busy }
        return try failure.get()
    }

    /// Adds the entry of a resource, or releases the resource. An exclusive claim on the pool's name makes this wait.
    private func enter(_ found: Found, holding others: [Lease]) async throws -> PoolLocks.Hold {
        let lock = pool.entry(for: found.index, found.lease)
        do {
            let entry: Lease
            do {
                entry = try await service.acquirePart(lock, .none)
            } catch  where rest != .none && service.outages.isWorthWaiting(after: error) {
                await beforeWaiting?(LeaseGroup(leases: others + [found.lease]))
                entry = try await LeaseGroup(leases: [found.lease]).whileHeld {
                    try await service.acquirePart(lock, rest, onQueued)
                }
            }
            return PoolLocks.Hold(index: found.index, lease: found.lease, entry: entry)
        } catch {
            await found.lease.release()
            throw error
        }
    }
}
