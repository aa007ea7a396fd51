// Several leases of one process can attach the same claim. They share its entry and its signals.
extension ClaimTable {
    /// Counts one more lease of a detached claim, and enters the claim if that is the first.
    ///
    /// - Returns: The signals; `nil` if the table is closed.
    package mutating func attach(_ request: RenewalRequest, at place: Place, _ hold: Hold) -> HolderSignals? {
        let owner = request.claim.owner
        if self[owner]?.signals == nil {
            enter(request.claim, at: place, .held(hold, HolderSignals(noticingWaiters: true)))
        }
        self[owner]?.attachments += 1
        if request.isBorrowed { self[owner]?.isBorrowed = true }
        return self[owner]?.signals
    }

    /// Counts one lease less. Returns whether that was the last one of a held claim.
    package mutating func detach(_ owner: OwnerID) -> Bool {
        guard let entry = self[owner], entry.hold != nil else { return false }
        self[owner]?.attachments = max(0, entry.attachments - 1)
        return entry.attachments <= 1
    }
}

extension ClaimTable.Entry {
    /// Reports the end of the claim to the leases that have attached it. To be called outside the lock of the table.
    package func endAttachments(_ reason: LossReason) {
        if attachments > 0 { signals?.loss.raise(reason) }
    }
}

extension ClaimTable.EndedClaims {
    /// The held claims that a closing store releases.
    package var toRelease: [LockClaim] { entries.filter { $0.hold != nil && !$0.isBorrowed }.map(\.claim) }
}
