public import DistributedLocks
import Synchronization

// Removes other clients' claims from a ZooKeeper lock: holders by a forced release, and single waiters.
//
// A claim is one request for a lock, and has ephemeral nodes in the lock's queue. A holder is told before its nodes are
// deleted, so that it can learn of the loss before its successor has the lock.

extension ZooKeeperStore {
    /// Deletes the nodes of the holders of a name; see `LockStore.forceRelease`.
    ///
    /// Holders of this library are notified first, and release by themselves; the node of any other holder, or of one
    /// that does not react, is deleted. Nodes are deleted by their paths, which no other claim ever has: if the holder
    /// that is meant has gone meanwhile, the next one stays.
    public func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        let place = try nodes(of: name)
        return try await translatingErrors {
            while true {
                let holders = try await queue(place, children(of: place.queue)).holders
                if holders.isEmpty { return [] }
                let meant = holders.filter { $0.isMeant(by: condition) }
                guard !meant.isEmpty else {
                    throw LockError.busy(name, Contention(holders: holders.map(\.text.holder)))
                }
                let hadNotice = try await announce(to: meant)
                let outcome = try await delete(meant.flatMap(\.paths), until: requestDeadline)
                if outcome == .removed || hadNotice { return meant.map(\.text.holder) }
                // The holders went by themselves. Their successors matter only to a caller that named a certain holder.
                if condition == .any { return [] }
            }
        }
    }

    /// How long a holder has to let go by itself.
    private static let courtesy = Duration.milliseconds(250)

    /// Writes into the nodes of holders that they are about to be cut off, and waits for a moment.
    ///
    /// - Returns: Whether one of the nodes still existed.
    /// - Throws: ``RequestFailure`` if that is not known.
    private func announce(to holders: [LockQueue.Claim]) async throws -> Bool {
        let gone = Latch<Void>()
        let left = Mutex(Set(holders.map { $0.paths[0] }))
        let leave: @Sendable (String) -> Void = { path in
            let isLast = left.withLock { $0.remove(path) != nil && $0.isEmpty }
            if isLast { gone.open(()) }
        }
        // A change of the data is a notice, not a departure. Any other event ends the wait for that holder.
        let watches = holders.map { holder in
            Watch { event in if event?.kind != .dataChanged { leave(holder.paths[0]) } }
        }
        let notices = holders.flatMap { holder in
            holder.paths.map { (Operation.setData(path: $0, data: NodeText.revoked(holder.data)), Watch?.none) }
        }
        // On a node that is gone already, this sets no watch.
        let reads = zip(holders, watches).map { (Operation.getData(path: $0.paths[0], watch: true), Watch?.some($1)) }
        defer { for (holder, watch) in zip(holders, watches) { client.forget(watch, at: [holder.paths[0]]) } }
        let outcomes = try await client.send(notices + reads, until: requestDeadline)
        // Without an answer a holder may know nothing, and must not be cut off yet.
        let haveNotice = try outcomes.prefix(notices.count).map { outcome in
            if case .success = try outcome.get().result { true } else { false }
        }
        guard haveNotice.contains(true) else { return false }
        for (holder, outcome) in zip(holders, outcomes.dropFirst(notices.count)) {
            if case .success(let answer) = outcome, case .failure(.noNode) = answer.result { leave(holder.paths[0]) }
        }
        // The time limit is a task, since the store's timers end with the store. The watches cannot be relied on to end
        // the wait: one may not have been set, or be used up.
        let waiter = gone.enter()
        let limit = Task(executorPreference: executor) { [clock] in
            try? await clock.sleep(for: Self.courtesy)
            gone.giveUp(waiter)
        }
        defer { limit.cancel() }
        _ = await gone.value(for: waiter)
        return true
    }
}

extension ZooKeeperStore {
    package func removeWaiter(_ claim: LockClaim) async throws {
        let place = try nodes(of: claim.name)
        try await translatingErrors {
            for waiter in try await queue(place, children(of: place.queue)).waiters
            where waiter.text.owner == claim.owner {
                _ = try await delete(waiter.paths, until: requestDeadline)
            }
        }
    }
}
