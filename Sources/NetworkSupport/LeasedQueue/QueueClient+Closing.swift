package import DistributedLocks
import Synchronization

/// A claim that the server may have, and no holder: its acquire or its release is running, or has failed.
struct UnsettledClaim: Sendable {
    let claim: LockClaim
    var isAcquiring = false
    /// The end of a deferred release.
    var keptUntil: LeaseClock.Instant?
    /// Forgets a failed release that is not retried.
    var expiry: Timers.Ticket?
    /// Made by closing, and opened when the acquire ends.
    var acquireEnd: Latch<Void>?
}

extension QueueClient {
    /// Sends a release if there is a connection, and waits for its answer. Returns whether it was answered.
    package typealias LastRelease =
        @Sendable (LockClaim, _ keptFor: Duration?, _ deadline: LeaseClock.Instant) async -> Bool

    /// Refuses further requests, ends all waits, and releases every claim that the server may have.
    ///
    /// - Parameters:
    ///   - closeHolders: Reports the loss to all holders, and returns their claims.
    ///   - release: Called for all claims concurrently.
    /// - Returns: The deadline of closing.
    package func close(closeHolders: () -> [LockClaim], release: @escaping LastRelease) async -> LeaseClock.Instant {
        let deadline = clock.now.advanced(by: StoreShutdown.timeout)
        let (waiters, unsettled) = state.withLock { state in
            for (owner, entry) in state.unsettled where entry.isAcquiring && !state.table.contains(owner) {
                state.unsettled[owner]?.acquireEnd = Latch()
            }
            state.queues = [:]
            return (state.table.close().entries, state.unsettled)
        }
        for waiter in waiters { waiter.wait?.open(.closed(label)) }
        // Holders last, or their locks would be handed to these waiters.
        let claims =
            unsettled.sorted { ($0.key.high, $0.key.low) < ($1.key.high, $1.key.low) }.map(\.value)
            + closeHolders().filter { unsettled[$0.owner] == nil }.map { UnsettledClaim(claim: $0) }
        await withDiscardingTaskGroup { [clock] group in
            for entry in claims {
                group.addTask {
                    let rest = entry.keptUntil.map { clock.now.duration(to: $0) } ?? .zero
                    let isAnswered = await release(entry.claim, rest > .zero ? rest : nil, deadline)
                    guard isAnswered, let acquireEnd = entry.acquireEnd else { return }
                    // The acquire's own request may have left after that release.
                    await acquireEnd.wait(until: deadline, on: clock)
                    _ = await release(entry.claim, nil, deadline)
                }
            }
        }
        return deadline
    }

    /// Runs a release, which closing repeats if it has not succeeded by then.
    package func releasing(
        _ claim: LockClaim,
        keptFor kept: Duration?,
        _ release: () async throws -> ClaimRemoval
    ) async throws -> ClaimRemoval {
        try begin(UnsettledClaim(claim: claim, keptUntil: kept.map { clock.now.advanced(by: $0) }))
        let removal: ClaimRemoval
        do {
            removal = try await release()
        } catch {
            awaitRetry(of: claim.owner)
            throw error
        }
        end(claim.owner, isSettled: true)
        // The repetition may have come first.
        if removal == .notFound, isClosed { throw LockError.closed(store: label) }
        return removal
    }

    /// Keeps a claim for twice the core's longest pause between two attempts.
    private func awaitRetry(of owner: OwnerID) {
        state.withLock { state in
            state.unsettled[owner]?.expiry = timers.schedule(at: clock.now.advanced(by: .seconds(10))) { [weak self] in
                self?.end(owner, isSettled: true)
            }
        }
    }

    func begin(_ entry: UnsettledClaim) throws(LockError) {
        try state.withLock { state throws(LockError) in
            guard !state.table.isClosed else { throw .closed(store: label) }
            if let former = state.unsettled.updateValue(entry, forKey: entry.claim.owner) {
                timers.cancel(former.expiry)
            }
        }
    }

    /// A request has ended. A claim that it leaves unsettled stays here until its release.
    func end(_ owner: OwnerID, isSettled: Bool) {
        state.withLock { state -> Latch<Void>? in
            if isSettled { return state.unsettled.removeValue(forKey: owner)?.acquireEnd }
            state.unsettled[owner]?.isAcquiring = false
            return state.unsettled[owner]?.acquireEnd
        }?.open(())
    }
}
