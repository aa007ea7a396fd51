package import DistributedLocks
import Synchronization

// A claim stays in the table until its release has been answered, so that closing can repeat the release.
extension QueueClient {
    /// How long a failed release is remembered: twice the core's longest pause between two attempts.
    private static let retryTime = Duration.seconds(10)

    /// Releases a claim in any phase; see `LockStore.release`. A wait ends with a cancellation.
    package func release(_ claim: LockClaim, after delay: Duration, on store: any QueueStore) async throws
        -> ClaimRemoval
    {
        let kept = delay > .zero ? delay : nil
        guard let record = try beginRelease(of: claim, keptFor: kept, on: store) else { return .notFound }
        // Not earlier: the caller may be the body that this cancels.
        defer { if record.isAttached { record.lossSignal.raise(.ended) } }
        let removal: ClaimRemoval
        do {
            removal = try await store.sendRelease(of: claim, keptFor: kept)
        } catch {
            releaseFailed(record)
            throw error
        }
        releaseEnded(record)
        // The repetition may have come first.
        if removal == .notFound, isClosed { throw LockError.closed(store: label) }
        return removal
    }

    /// Returns `nil` if the server certainly has nothing of the claim.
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
            return (record, enter(record, as: .releasing, &state))
        }
        departure?.announce(.withdrawn, to: store)
        return record
    }

    /// Begins the release of a lock that no other claim wanted; see `PromptReleasing`. Any other claim is declined.
    ///
    /// - Returns: The record. The store sends its release, and then calls ``endPromptRelease(of:_:)``.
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

    package func endPromptRelease(of record: ClaimRecord, _ attempt: PromptRelease) {
        if case .answered = attempt { releaseEnded(record) } else { releaseFailed(record) }
        // Not returned from `withLock`: generic code would wrap it in a further closure.
        var report: (@Sendable (PromptRelease) -> Void)?
        record.state.withLock { state in
            report = state.report
            state.report = nil
        }
        report?(attempt)
    }

    /// Forgets a released claim.
    private func releaseEnded(_ record: ClaimRecord) {
        state.withLock { state in
            // Its acquire may have been answered meanwhile.
            if case .releasing = record.phase { state.records.move(record, to: .ended) }
        }
    }

    /// Keeps a claim until the core retries its release, or has given up.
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
