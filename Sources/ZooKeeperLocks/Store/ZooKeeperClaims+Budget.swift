import DistributedLocks
import Synchronization

/// The claims stay within the ``SessionBudget``.
extension ZooKeeperClaims {
    /// Reserves room for the nodes of a claim; ``endAcquire(of:)`` must follow.
    ///
    /// - Throws: `LockError.storeFailed` if there is none.
    func beginAcquire(of claim: LockClaim, bytes: Int) throws(LockError) {
        let hasRoom = state.withLock { $0.budget.beginAcquire(of: claim.owner, bytes: bytes) }
        guard hasRoom else { throw refusal(to: "acquire", claim.name) }
    }

    /// An acquire has ended, with any outcome.
    func endAcquire(of owner: OwnerID) {
        state.withLock { state in
            let mayHaveNodes = state.table.contains(owner)
            state.budget.endAcquire(of: owner, mayHaveNodes: mayHaveNodes)
        }
    }

    /// Reserves room for the writer's nodes of a held claim, until ``modeSettled(of:)``.
    ///
    /// - Throws: `LockError.storeFailed` if there is none.
    func beginUpgrade(of claim: LockClaim) throws(LockError) {
        guard holding(of: claim.owner) != nil else { return }
        let hasRoom = state.withLock { $0.budget.beginUpgrade(of: claim.owner) }
        guard hasRoom else { throw refusal(to: "upgrade", claim.name) }
    }

    /// A claim is known to have the nodes of only one mode.
    func modeSettled(of owner: OwnerID) {
        state.withLock { $0.budget.modeSettled(of: owner) }
    }

    /// The client is attached to a session.
    func attached() {
        state.withLock { $0.budget.attached() }
    }

    private func refusal(to verb: String, _ name: LockName) -> LockError {
        let limit = state.withLock { $0.budget.limit }
        return .storeFailed(
            store: label,
            reason:
                "cannot \(verb) \"\(excerpt(name.text))\": this client holds or awaits too many locks for one session (session-bytes=\(limit)); use fewer locks or shorter names, or raise session-bytes together with the servers' jute.maxbuffer"
        )
    }
}
