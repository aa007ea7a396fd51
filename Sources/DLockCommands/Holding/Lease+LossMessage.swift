import DistributedLocks

extension Lease {
    /// The message of a loss, with its cause if that is known.
    func lossMessage(_ reason: LossReason) -> String {
        LockError.lost(name, reason).description + cause(of: reason)
    }

    private func cause(of reason: LossReason) -> String {
        switch reason {
        case .expired: renewalFailure.map { ": \($0)" } ?? ""
        case .removed: removalHint.map { "; \($0)" } ?? ""
        default: ""
        }
    }
}
