import DistributedLocks
import NetworkSupport
import Synchronization

extension RedisClaims {
    /// What is known of a claim that is held.
    struct Holding {
        let ttl: Duration
        /// Whether no other claim wanted the lock when it was granted.
        var isUncontended: Bool
        /// Whether the holder knows that another claim waits.
        var isAwaited = false
        /// The server has yet to report the last renewal; a report after this time is about another change.
        var reportEnd: LeaseClock.Instant?
        /// The reason of a loss, should there be one.
        var lossReason = LossReason.removed
    }

    /// Adds a claim that has been granted.
    ///
    /// - Returns: The signals for the holder.
    /// - Throws: `LockError.closed`.
    func hold(_ claim: LockClaim, _ keys: LockKeys, _ holding: Holding) throws(LockError) -> HolderSignals {
        let signals = HolderSignals(noticingWaiters: true)
        try state.withLock { state throws(LockError) in
            if state.table.contains(claim.owner) { _ = remove(claim.owner, &state) }
            guard state.table.enter(claim, at: keys, .held(holding, signals)) else {
                throw .closed(store: calls.configuration.label)
            }
            if claim.mode == .exclusive { watchLater(claim.owner, &state) }
        }
        // A repeated request may be granted while its first copy still waits.
        waiters.endWait(of: claim.owner, with: .again)
        return signals
    }

    /// The mode of a claim is about to change: from now on its release has to look at how the lock is held.
    ///
    /// - Returns: The lease of the claim; `nil` if it is not held.
    func beginModeChange(_ owner: OwnerID) -> Duration? {
        state.withLock { state in
            state.table[owner]?.hold?.isUncontended = false
            return state.table[owner]?.hold?.ttl
        }
    }

    /// A claim holds its lock as a reader, or as the writer, from now on.
    func setMode(_ mode: LockMode, of owner: OwnerID) {
        state.withLock { state in
            guard let entry = state.table[owner], entry.claim.mode != mode else { return }
            state.table[owner]?.claim = LockClaim(name: entry.claim.name, mode: mode, owner: owner)
            guard mode == .exclusive else { return state.checks.stopWatching(entry.place.lock, for: owner) }
            watchLater(owner, &state)
        }
    }

    /// Adds a lease of a detached claim.
    func attach(_ request: RenewalRequest, _ keys: LockKeys) throws(LockError) -> HolderSignals {
        try state.withLock { state throws(LockError) in
            let isNew = state.table[request.claim.owner]?.hold == nil
            guard let signals = state.table.attach(request, at: keys, Holding(ttl: request.ttl, isUncontended: false))
            else { throw .closed(store: calls.configuration.label) }
            if isNew, request.claim.mode == .exclusive { watchLater(request.claim.owner, &state) }
            return signals
        }
    }

    func detach(_ owner: OwnerID) {
        state.withLock { if $0.table.detach(owner) { _ = remove(owner, &$0) } }
    }

    /// Takes a claim out that the server no longer holds.
    @discardableResult
    func removeHolder(_ owner: OwnerID) -> Table.Entry? {
        let entry = state.withLock { $0.table[owner]?.hold == nil ? nil : remove(owner, &$0) }
        if let reason = entry?.hold?.lossReason { entry?.endAttachments(reason) }
        return entry
    }

    /// Takes a claim out, if it holds a lock that no other claim wanted.
    func removeUncontended(_ owner: OwnerID) -> LockKeys? {
        state.withLock { state in
            guard let entry = state.table.remove(owner) else { return nil }
            guard case .held(let holding, _) = entry.state, holding.isUncontended else {
                state.table[owner] = entry
                return nil
            }
            state.checks.stopWatching(entry.place.lock, for: owner)
            return entry.place
        }
    }

    /// The server says that a claim has been released by force.
    func wasRevoked(_ owner: OwnerID) {
        scheduleCheck { state in
            state.table[owner]?.hold?.lossReason = .revoked
            return state.table[owner]?.hold == nil ? [] : [owner]
        }
    }

    /// A renewal has found a queue. Unless the holder knows that already, a check shows whether a waiter in it is
    /// alive.
    func mayBeAwaited(_ owner: OwnerID) {
        scheduleCheck { $0.table[owner]?.hold?.isAwaited == false ? [owner] : [] }
    }
}
