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
/// A deadlock is reported. A request with `yieldsInDeadlock` also gives up, but only if it is the younger of the two,
/// so that the other task goes on.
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

    /// A deadlock that one poll has found.
    private struct Finding {
        let deadlock: Contention.Deadlock
        /// Whether the request of this task is younger than the other one. Both tasks compare the same texts in the
        /// store.
        let isYounger: Bool
        let holders: [Holder]
    }

    private let lock: DistributedLock
    private let owner: OwnerID
    /// The resources to choose from, if the request is for a pool: a set of named resources, each with its own lock.
    private let list: [ResourceName]?
    private let held: [Held]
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
    }

    /// The deadlock, if there is one now.
    var found: Contention.Deadlock? { state.withLock { $0.found } }

    /// Runs the request; it ends with `CancellationError` if the watch makes it give up.
    func running<Value: Sendable>(_ request: @escaping @Sendable () async throws -> Value) async throws -> Value {
        guard lock.options.yieldsInDeadlock else { return try await request() }
        let task = Task(executorPreference: lock.service.configuration.taskExecutor) { try await request() }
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
                let finding = try await findDeadlock()
                let last = state.withLock { state in
                    defer { state.found = finding?.deadlock }
                    return state.found
                }
                guard let finding else { continue }
                if last == nil { report(finding.deadlock) }
                if finding.isYounger { giveUp(finding) }
            } catch {
                // The next poll may succeed.
            }
        }
    }

    private func giveUp(_ finding: Finding) {
        let cancel = state.withLock { state in
            if state.cancel != nil { state.holders = finding.holders }
            return state.cancel.take()
        }
        cancel?()
    }

    private func findDeadlock() async throws -> Finding? {
        let status = try await lock.service.store.status(of: lock.name)
        if list != nil || status.hasPoolEntries || held.contains(where: isResource) {
            return try await findPoolDeadlock()
        }
        let holders = status.holders.compactMap(\.owner).filter { owner in
            // A task that waits for its own lock gets another warning.
            !held.contains { $0.owner == owner }
        }
        for own in held where !holders.isEmpty {
            let others = try await own.store.status(of: own.name)
            // An outer hold may have ended while this process goes on.
            guard others.holders.contains(where: { $0.owner == own.owner }) else { continue }
            if let other = others.waiters.first(where: { $0.isInside(holders) }) {
                let mine = status.waiters.first { $0.isInside(held.map(\.owner)) }
                return Finding(
                    deadlock: Contention.Deadlock(name: own.name, holder: other.holder.decoded),
                    isYounger: mine.map { other.age < $0.age } ?? false,
                    holders: status.holders.map(\.holder)
                )
            }
        }
        return nil
    }

    /// Whether a held lock is that of a resource, in a pool whose own lock the task holds too.
    private func isResource(_ own: Held) -> Bool {
        PoolLayout(ofPart: own.name).map { pool in held.contains { $0.name == pool.name } } ?? false
    }

    private func findPoolDeadlock() async throws -> Finding? {
        var places = [(store: lock.service.store, name: lock.name)]
        for own in held where !isResource(own) {
            let isKnown = places.contains { $0.name == own.name && $0.store.label == own.store.label }
            if !isKnown { places.append((own.store, own.name)) }
        }
        var locks: [LockStatus] = []
        for (store, name) in places { locks.append(try await store.statusIncludingPool(of: name)) }
        let graph = WaitGraph(locks: locks, request: owner, list: list, holds: Set(held.map(\.owner)))
        let stuck = graph.deadlocked
        guard let mine = stuck.first(where: { $0.claim.owner == owner }) else { return nil }
        let others = stuck.filter { waiter in waiter.claim.owner != owner && held.contains { $0.name == waiter.name } }
        // A task that waits for its own plain lock gets another warning.
        guard let other = others.first(where: graph.isNested) ?? (list == nil ? nil : mine) else { return nil }
        return Finding(
            deadlock: Contention.Deadlock(name: other.name, holder: other.claim.holder.decoded),
            isYounger: !stuck.contains { mine.claim.age < $0.claim.age && graph.isNested($0) },
            holders: locks[0].holders.map(\.holder)
        )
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
