import Logging
import Synchronization

/// Notices a deadlock of two tasks: this one waits for a lock whose holder waits for a lock that this task holds.
///
/// A claim is one request for a lock, and its owner id is its random ID.
/// That ID shows inside which other claim it was made (``OwnerID/isInside(_:)``), so the status of the locks shows
/// which holder waits for which lock. A task that holds a lock and has waited for another one for a second polls that
/// status, at growing intervals. It finds the deadlock if one of the two tasks has asked for the second lock directly
/// inside the first. Permits are ignored, since another holder may release one. With a pool among the locks,
/// ``WaitGraph`` decides.
///
/// Such a cycle may end by itself: a request can have a timeout, or come from a task that its holder does not await. So
/// it is only reported, unless all its requests block their holders (``OwnerID/blocksOuter``). Then the younger one
/// gives up, so that the other task goes on.
final class DeadlockWatch: Sendable {
    private struct Held: Sendable {
        let store: any LockStore
        let name: LockName
        let owner: OwnerID
    }

    private struct State {
        var task: Task<Void, Never>?
        var found: Contention.Deadlock?
        /// Cancels the request, if it can be made to give up.
        var cancel: (@Sendable () -> Void)?
        /// The holders of the lock, once the request has given up.
        var holders: [Holder]?
        var hasEnded = false
    }

    private let lock: DistributedLock
    private let owner: OwnerID
    /// The resources to choose from, if the request is for a pool: a set of named resources, each with its own lock.
    private let list: [ResourceName]?
    private let held: [Held]
    /// The owners of the claims that certainly stay held while the request waits.
    private let awaiting: Set<OwnerID>
    private let state = Mutex(State())

    private static let polls = PollInterval(.seconds(1) ... .seconds(10), factor: 2)

    /// A watch for a task that is about to ask for `lock`; `nil` if it holds nothing.
    init?(_ lock: DistributedLock, as owner: OwnerID, list: [ResourceName]? = nil, holding leases: HeldLeases) {
        var held = leases.valid.filter { $0.mode.kind != .permit }.map {
            Held(store: $0.keeper.store, name: $0.name, owner: $0.owner)
        }
        // Outer holds are the locks that the program which has started this process holds around it.
        held += lock.service.configuration.outerHolds.map { outer in
            Held(store: lock.service.store, name: outer.name, owner: outer.owner)
        }
        guard !held.isEmpty, lock.mode.kind != .permit else { return nil }
        (self.lock, self.owner, self.list, self.held) = (lock, owner, list, held)
        awaiting = owner.blocksOuter ? leases.awaitingOwners : []
    }

    /// The deadlock, if there is one now.
    var found: Contention.Deadlock? { state.withLock { $0.found } }

    /// Runs the request; it ends with `CancellationError` if the watch makes it give up.
    func running<Value: Sendable>(_ request: @escaping @Sendable () async throws -> Value) async throws -> Value {
        guard owner.blocksOuter else { return try await request() }
        let task = Task.begun(on: lock.service.configuration.taskExecutor, request)
        state.withLock { $0.cancel = { task.cancel() } }
        return try await task.resultPassingCancellation.get()
    }

    /// Why the request has given up; `nil` if it has not.
    var reason: Contention? {
        state.withLock { state in
            state.holders.map { holders in
                var contention = Contention(holders: holders)
                contention.deadlock = state.found
                return contention
            }
        }
    }

    /// Begins to watch: the task has to wait.
    func begin() {
        state.withLock { state in
            guard !state.hasEnded, state.task == nil else { return }
            state.task = Task(executorPreference: lock.service.configuration.taskExecutor) { await self.run() }
        }
    }

    /// The task no longer waits.
    func end() {
        state.withLock { state in
            state.hasEnded = true
            return state.task.take()
        }?.cancel()
    }

    private func run() async {
        let follower = StatusFollower(lock.service, polls: Self.polls)
        while (try? await follower.waitForPoll()) != nil {
            do {
                let deadlock = try await findDeadlock()
                let last = state.withLock { state in
                    defer { state.found = deadlock }
                    return state.found
                }
                guard let deadlock else { continue }
                if owner.blocksOuter, let locks = try? await statuses(), mustGiveUp(in: locks) {
                    giveUp(behind: locks[0].holders.map(\.holder))
                } else if last == nil {
                    report(deadlock)
                }
            } catch {
                // The next poll may succeed.
            }
        }
    }

    private func giveUp(behind holders: [Holder]) {
        let cancel = state.withLock { state in
            if state.cancel != nil { state.holders = holders }
            return state.cancel.take()
        }
        cancel?()
    }

    /// Whether the deadlock is certain, and no other request will end it. All tasks compare the same ages in the store.
    private func mustGiveUp(in locks: [LockStatus]) -> Bool {
        let blocking = locks.map { status in
            var status = status
            status.waiters.removeAll { $0.owner?.blocksOuter != true }
            return status
        }
        let graph = WaitGraph(locks: blocking, request: owner, list: list, holds: awaiting)
        let stuck = graph.deadlocked
        guard let mine = stuck.first(where: { $0.claim.owner == owner }) else { return false }
        // A younger request sees the deadlock only if this one was made directly inside the lock that it waits for.
        let around = locks.filter { mine.claim.isInside($0.holders.compactMap(\.owner)) }.map(\.name)
        return !stuck.contains { mine.claim.age < $0.claim.age && graph.isNested($0) && around.contains($0.name) }
    }

    private func findDeadlock() async throws -> Contention.Deadlock? {
        let status = try await lock.service.store.status(of: lock.name)
        if list != nil || status.hasPoolEntries || held.contains(where: isResource) {
            return try await findPoolDeadlock()
        }
        let holders = status.holders.compactMap(\.owner).filter { owner in
            // A wait for the task's own lock is no deadlock of two.
            !held.contains { $0.owner == owner }
        }
        for own in held where !holders.isEmpty {
            let others = try await own.store.status(of: own.name)
            // An outer hold may have ended while this process goes on.
            guard others.holders.contains(where: { $0.owner == own.owner }) else { continue }
            if let other = others.waiters.first(where: { $0.isInside(holders) }) {
                return Contention.Deadlock(name: own.name, holder: other.holder.decoded)
            }
        }
        return nil
    }

    /// Whether a held lock is that of a resource, in a pool whose own lock the task holds too.
    private func isResource(_ own: Held) -> Bool {
        PoolLayout(ofPart: own.name).map { pool in held.contains { $0.name == pool.name } } ?? false
    }

    /// The status of the requested name, and then those of the held ones.
    private func statuses() async throws -> [LockStatus] {
        var places = [(store: lock.service.store, name: lock.name)]
        for own in held where !isResource(own) {
            let isKnown = places.contains { $0.name == own.name && $0.store.label == own.store.label }
            if !isKnown { places.append((own.store, own.name)) }
        }
        var locks: [LockStatus] = []
        for (store, name) in places { locks.append(try await store.statusIncludingPool(of: name)) }
        return locks
    }

    private func findPoolDeadlock() async throws -> Contention.Deadlock? {
        let graph = WaitGraph(locks: try await statuses(), request: owner, list: list, holds: Set(held.map(\.owner)))
        let stuck = graph.deadlocked
        guard let mine = stuck.first(where: { $0.claim.owner == owner }) else { return nil }
        let others = stuck.filter { waiter in waiter.claim.owner != owner && held.contains { $0.name == waiter.name } }
        // A wait for the task's own plain lock is no deadlock of two.
        guard let other = others.first(where: graph.isNested) ?? (list == nil ? nil : mine) else { return nil }
        return Contention.Deadlock(name: other.name, holder: other.claim.holder.decoded)
    }

    private func report(_ deadlock: Contention.Deadlock) {
        let configuration = lock.service.configuration
        configuration.onDeadlock?(lock.name, deadlock)
        configuration.logger.warning(
            list != nil && deadlock.name == lock.name
                ? "A nested request for a pool is in a deadlock: \(deadlock). Request all resources at once (withResources)"
                : "Two holders wait for each other: \(deadlock). Let all programs acquire these locks in one order, or together (LockGroup)",
            metadata: [LockMetadata.name: "\(lock.name)"]
        )
    }
}

extension LockStatus.Participant {
    /// Whether the claim was made directly inside one of these.
    fileprivate func isInside(_ owners: [OwnerID]) -> Bool { owners.contains { owner?.isInside($0) ?? false } }

    /// A sort key: the waiter that came later has the greater one. The owner id breaks a tie.
    fileprivate var age: (Int64, String) { (holder.waitingSince?.microseconds ?? 0, owner?.description ?? "") }
}
