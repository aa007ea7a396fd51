import DistributedLocks
import Synchronization

/// The claims that hold a lock: their nodes, and the report of their loss. A lock is lost when another client deletes
/// or revokes one of its nodes, or when its session ends. So the session is kept alive while there are holders.
///
/// A claim is one request for a lock, and its owner is its ID. A claim that is lost or given up stays in the table as
/// `.pending` until its nodes are gone. Its loss is reported once, and never after it was given up.
extension ZooKeeperClaims {
    /// What is known of a claim that is held.
    struct Holding: Sendable {
        fileprivate(set) var nodes: ClaimNodes
        /// Whether other nodes are about to take the place of these.
        fileprivate(set) var isChanging = false
        /// The client, as other clients see it.
        let holder: Holder
        /// Fires when another client deletes one of the nodes.
        let watch: Watch
        /// The timer that makes the store set that watch.
        let watchTimer: Timers.Ticket
        /// Removes the remaining nodes once the lock is lost.
        let clear: @Sendable (ClaimNodes, LossReason) -> Void
    }

    /// Records that a claim holds its lock.
    ///
    /// - Returns: The signals for the holder; `nil` if the store is closed.
    func hold(_ claim: LockClaim, _ holding: Holding) -> HolderSignals? {
        let signals = HolderSignals(noticingWaiters: false)
        return state.withLock { state in
            let nodes = state.table[claim.owner]?.place ?? .known(holding.nodes.paths)
            guard state.table.enter(claim, at: nodes, .held(holding, signals)) else { return nil }
            for path in holding.nodes.paths { state.owners[path] = claim.owner }
            return signals
        }
    }

    /// Other nodes are about to take the place of those of a lock: until ``endChange(_:_:)`` no end of a node is a
    /// loss.
    ///
    /// - Returns: The lock; `nil` if it is not held.
    func beginChange(_ owner: OwnerID) -> Holding? {
        state.withLock { state in
            guard let holding = state.table[owner]?.hold else { return nil }
            for path in holding.nodes.paths { state.owners[path] = nil }
            state.table[owner]?.hold?.isChanging = true
            return holding
        }
    }

    /// A lock has these nodes from now on.
    ///
    /// - Returns: Whether it is still held.
    @discardableResult
    func endChange(_ owner: OwnerID, _ nodes: ClaimNodes) -> Bool {
        state.withLock { state in
            guard var holding = state.table[owner]?.hold else { return false }
            (holding.nodes, holding.isChanging) = (nodes, false)
            state.table[owner]?.hold = holding
            state.table[owner]?.place = .known(nodes.paths)
            for path in nodes.paths { state.owners[path] = owner }
            return true
        }
    }

    /// The lock that an owner holds.
    func holding(of owner: OwnerID) -> Holding? { state.withLock { $0.table[owner]?.hold } }

    /// Whether a lock is held.
    var hasHolders: Bool { state.withLock { $0.table.all.contains { $0.hold != nil } } }

    /// A claim is no longer held, and its nodes are about to be deleted.
    ///
    /// - Returns: The claim as it was; `nil` if nothing of it was ever sent, or everything is gone.
    func giveUp(_ owner: OwnerID) -> (nodes: Nodes, holding: Holding?)? {
        state.withLock { state in state.table[owner].map { ($0.place, state.endHold(of: owner)?.holding) } }
    }

    /// A lock is lost, for this reason.
    func lost(_ owner: OwnerID, _ reason: LossReason) {
        lose(reason) { _ in [owner] }
    }

    /// The lock with this node is lost.
    func lost(path: String, _ reason: LossReason) {
        lose(reason) { $0.owners[path].map { [$0] } ?? [] }
    }

    /// All locks of a session are lost, in the order in which they were granted.
    func sessionEnded(_ id: Int64) {
        state.withLock { $0.budget.sessionEnded() }
        lose(.sessionEnded) { $0.table.inOrder.filter { $0.hold?.nodes.sessionID == id }.map(\.claim.owner) }
    }

    private func lose(_ reason: LossReason, _ owners: (State) -> [OwnerID]) {
        let lost = state.withLock { state in owners(state).compactMap { state.endHold(of: $0) } }
        for (holding, signals) in lost {
            signals.loss.raise(reason)
            holding.clear(holding.nodes, reason)
        }
    }

    /// The nodes of a lost lock are gone. Its claim stays if it has asked for others meanwhile.
    func cleared(_ nodes: ClaimNodes, of owner: OwnerID) {
        state.withLock { state in
            guard let entry = state.table[owner], case .pending = entry.state, case .known(let paths) = entry.place,
                paths.contains(nodes.paths[0])
            else { return }
            state.table[owner] = nil
            state.budget.nodesGone(of: owner)
        }
    }

    /// The first nodes of at most `count` holders. Successive calls go round all holders.
    func sample(_ count: Int) -> [String] {
        state.withLock { state in
            let paths = state.table.all.compactMap { $0.hold?.nodes.paths[0] }
            guard paths.count > count else { return paths }
            let start = state.nextSample % paths.count
            state.nextSample = start + count
            return Array(paths.dropFirst(start).prefix(count))
        }
    }
}

extension ZooKeeperClaims.State {
    /// Makes a held claim a pending one.
    mutating func endHold(of owner: OwnerID) -> (holding: ZooKeeperClaims.Holding, signals: HolderSignals)? {
        guard case .held(let holding, let signals) = table[owner]?.state else { return nil }
        table[owner]?.state = .pending
        for path in holding.nodes.paths { owners[path] = nil }
        return (holding, signals)
    }
}
