package import DistributedLocks
import Synchronization

// The held claims of a `QueueClient`. A hold begins with a grant, or by attaching a detached claim (one that stays held
// on the server without a process). It ends with a loss, a detach, or a release (QueueClient+Release.swift).
//
// An owner ID has at most one held record, and the store watches that record for a loss from `holdBegan` until the hold
// ends. Renewing the lease is the job of the core's `LeaseKeeper`.

extension QueueClient {
    /// Whether any claim is held.
    package var hasHolders: Bool { state.withLock { $0.records.holderCount > 0 } }

    /// The lock names of the claims that a server may have.
    package var storedNames: [LockName] { state.withLock { $0.records.inOrder }.filter(\.mayBeStored).map(\.name) }

    /// The held claims, in the order of their grants.
    package var holders: [ClaimRecord] { state.withLock { $0.records }.inOrder.filter(\.isHeld) }

    /// The record of an owner's claim, if that claim is held.
    package func holder(_ owner: OwnerID) -> ClaimRecord? { state.withLock { $0.holder(owner) } }

    /// For how long the holder relies on a confirmed request.
    package func reliance(on record: ClaimRecord) -> Duration { capabilities.reliance(on: record.claimant.ttl) }

    /// Marks a granted claim as held, has the store watch it, and returns the grant with the deadline of its lease.
    func hold(_ record: ClaimRecord, _ grant: ServerGrant, on store: any QueueStore) throws(LockError) -> Grant {
        let hold = ClaimRecord.Hold(isExclusive: record.mode == .exclusive, isUncontended: grant.isUncontended)
        record.state.withLock { $0.hold = hold }
        let replaced = try whileOpen { transition(record, to: .held, &$0) }
        // An earlier acquire with the same owner may still wait. It asks again, and so learns of the grant.
        replaced?.announce(.again, to: store)
        record.place?.wasGranted(at: clock.now)
        store.holdBegan(record)
        var deadline = LeaseTerm(ttl: reliance(on: record)).deadline(confirmedBySending: grant.confirmed)
        if let limit = grant.limit { deadline = min(deadline, limit) }
        return Grant(claim: record.claim, token: grant.token, validity: .until(deadline), signals: record)
    }

    /// Records a message about a forced release. Messages can be forged, so the hold lasts until a check confirms the
    /// loss. The message can come right behind the grant, before the task that acquires has begun the hold.
    package func markRevoked(_ owner: OwnerID) {
        let record = state.withLock { $0.records[owner] }
        record?.state.withLock { $0.isRevoked = true }
    }

    /// Ends a hold that the server does not have any more, and signals the loss to its leases.
    ///
    /// - Parameters:
    ///   - owner: The owner of the claim.
    ///   - reason: By default ``ClaimRecord/lossReason``.
    /// - Returns: The record, which the caller stops watching; `nil` if the claim was not held.
    package func lose(_ owner: OwnerID, _ reason: LossReason? = nil) -> ClaimRecord? {
        let record = state.withLock { state -> ClaimRecord? in
            guard let record = state.holder(owner) else { return nil }
            state.records.move(record, to: .ended)
            return record
        }
        if let record { record.lossSignal.raise(reason ?? record.lossReason) }
        return record
    }

    /// Attaches a detached claim, if `renew` confirms that it is still held; see `LockStore.attach`. All leases that
    /// attach one claim share its record.
    package func attach(
        _ request: RenewalRequest,
        token: FencingToken,
        on store: any QueueStore,
        renew: () async -> Renewal
    ) async throws -> Grant? {
        // The record must exist before the renewal, since the server may report a loss right after it.
        let record = try addAttachment(request, on: store)
        switch await renew() {
        case .confirmed(let validity):
            return Grant(claim: request.claim, token: token, validity: validity, signals: record)
        case .refused:
            return nil
        case .unknown(let error):
            detach(request.claim.owner, on: store)
            throw Task.isCancelled ? CancellationError() : error
        }
    }

    /// Counts one more lease on the claim's held record, which the first attachment creates.
    private func addAttachment(_ request: RenewalRequest, on store: any QueueStore) throws(LockError) -> ClaimRecord {
        let new = makeRecord(of: request.claim, ttl: request.ttl)
        new.isExclusive = request.claim.mode == .exclusive
        new.writerToken = request.writerToken
        let (record, replaced) = try whileOpen { state in
            let record = state.holder(new.owner) ?? new
            record.state.withLock { state in
                state.hold.attachments += 1
                state.hold.isUncontended = false
                if request.isBorrowed { state.hold.isBorrowed = true }
            }
            return (record, record === new ? transition(new, to: .held, &state) : nil)
        }
        replaced?.announce(.again, to: store)
        if record === new { store.holdBegan(new) }
        return record
    }

    /// Removes one attachment, and drops the record with the last one. The claim stays held on the server; see
    /// `LockStore.detach`.
    package func detach(_ owner: OwnerID, on store: any QueueStore) {
        let ended = state.withLock { state -> ClaimRecord? in
            guard let record = state.holder(owner) else { return nil }
            record.state.withLock { $0.hold.attachments = max(0, $0.hold.attachments - 1) }
            guard !record.isAttached else { return nil }
            state.records.move(record, to: .ended)
            return record
        }
        if let ended { store.holdEnded(ended) }
    }
}

extension QueueClient.State {
    func holder(_ owner: OwnerID) -> ClaimRecord? {
        guard let record = records[owner], record.isHeld else { return nil }
        return record
    }
}
