package import DistributedLocks
import Synchronization

// Releasing the claims of a `QueueClient`. `release` handles a claim in any phase. A *prompt* release is the fast path
// for an uncontended lock: it needs no task, and reports its result to a callback.
//
// A claim stays in the table until the server has answered its release, so that closing can repeat the release. After a
// failure, the core (`LeaseKeeper`) retries.

extension QueueClient {
    /// How long the record of a failed release is kept: twice the core's longest pause between two attempts.
    private static let retryTime = Duration.seconds(10)

    /// Releases a claim in any phase, at once or after `delay`; see `LockStore.release`. If the claim still waits, its
    /// acquire throws `CancellationError`.
    package func release(_ claim: LockClaim, after delay: Duration, on store: any QueueStore) async throws
        -> ClaimRemoval
    {
        let kept = delay > .zero ? delay : nil
        guard let record = try beginRelease(of: claim, keptFor: kept, on: store) else { return .notFound }
        // Leases that have attached the claim lose it. They are told only at the end, since the loss cancels their
        // body, which may be the caller of this very release.
        defer { if record.isAttached { record.lossSignal.raise(.ended) } }
        let removal: ClaimRemoval
        do {
            removal = try await store.sendRelease(of: claim, keptFor: kept)
        } catch {
            releaseFailed(record)
            throw error
        }
        releaseEnded(record)
        // Closing repeats the release, and its copy may have arrived first. Then `notFound` does not mean a loss.
        if removal == .notFound, isClosed { throw LockError.closed(store: label) }
        return removal
    }

    /// Moves the claim to `releasing`, and ends its wait or hold. Returns `nil` if the server certainly does not have
    /// the claim, so that no request is needed.
    private func beginRelease(of claim: LockClaim, keptFor kept: Duration?, on store: any QueueStore)
        throws(LockError) -> ClaimRecord?
    {
        let keptUntil = kept.map { clock.now.advanced(by: $0) }
        let (record, departure) = try whileOpen { state -> (ClaimRecord?, Departure?) in
            let record = state.records[claim.owner] ?? makeRecord(of: claim, ttl: .zero)
            guard record.needsRelease else {
                state.records.move(record, to: .ended)
                return (nil, nil)
            }
            record.state.withLock { state in
                state.keptUntil = keptUntil
                timers.cancel(state.expiry.take())
            }
            return (record, transition(record, to: .releasing, &state))
        }
        departure?.announce(.withdrawn, to: store)
        return record
    }

    /// Begins the release of a held lock that no other claim has wanted; see `StoreFacets.releasesPromptly`.
    ///
    /// - Returns: The record, for which the store sends the release and then calls ``endPromptRelease(of:_:)``. For any
    ///   other claim the result is `nil`, and `report` has been called with `declined`.
    package func beginPromptRelease(
        of owner: OwnerID,
        on store: any QueueStore,
        reportingTo report: @escaping @Sendable (PromptRelease) -> Void
    ) -> ClaimRecord? {
        let record = state.withLock { state -> ClaimRecord? in
            guard let record = state.holder(owner), record.state.withLock({ $0.hold.isUncontended }) else { return nil }
            state.records.move(record, to: .releasing)
            return record
        }
        guard let record else {
            report(.declined)
            return nil
        }
        record.state.withLock { $0.report = report }
        store.holdEnded(record)
        return record
    }

    /// Finishes a prompt release, and passes its result to the callback.
    package func endPromptRelease(of record: ClaimRecord, _ attempt: PromptRelease) {
        if case .answered = attempt { releaseEnded(record) } else { releaseFailed(record) }
        // The callback is not returned from `withLock`, since generic code would wrap it in a further closure.
        var report: (@Sendable (PromptRelease) -> Void)?
        record.state.withLock { state in
            report = state.report
            state.report = nil
        }
        report?(attempt)
    }

    /// Drops the record of a released claim.
    private func releaseEnded(_ record: ClaimRecord) {
        state.withLock { state in
            // A late reply to the claim's acquire may have moved the record to another phase.
            if case .releasing = record.phase { state.records.move(record, to: .ended) }
        }
    }

    /// Keeps the record for `retryTime`. If no retry has come by then, the core has given up, and the record is
    /// dropped.
    private func releaseFailed(_ record: ClaimRecord) {
        let end = clock.now.advanced(by: Self.retryTime)
        record.state.withLock { state in
            timers.cancel(state.expiry)
            state.expiry = timers.schedule(at: end) { [weak self, weak record] in
                if let record { self?.releaseEnded(record) }
            }
        }
    }
}
