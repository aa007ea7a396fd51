package import DistributedLocks
import Synchronization

// If the wrapped store has no facets, each one does what the core does without them.

extension FaultyStore: StoreFacets {
    package var releasesPromptly: Bool { true }

    /// Declines a release that has a fault, since delays need a task. ``release(_:)`` continues it with that fault, so
    /// each attempt counts once.
    package func release(_ claim: LockClaim, reportingTo report: @escaping @Sendable (PromptRelease) -> Void) {
        guard let base = base.facets, base.releasesPromptly else { return report(.declined) }
        let (fault, isCutOff) = state.withLock { ($0.fault(for: .release, on: claim.name), $0.isCutOff) }
        guard fault == nil, !isCutOff else { return decline(claim, with: fault, report) }
        base.release(claim) { [self] attempt in
            switch attempt {
            case .declined: decline(claim, with: nil, report)
            case .failed: report(attempt)
            case .answered:
                state.withLock { $0.signals[claim.owner] = nil }
                do { try checkLine() } catch { return report(.failed(error)) }
                report(attempt)
            }
        }
    }

    private func decline(_ claim: LockClaim, with fault: Fault?, _ report: (PromptRelease) -> Void) {
        state.withLock { _ = $0.declinedReleases.updateValue(fault, forKey: claim.owner) }
        report(.declined)
    }

    package func noteBytes(of name: LockName) async throws -> [UInt8] {
        try await call(.note, on: name) { try await base.peekNote(of: name) }
    }

    package var connectWait: Duration { base.facets?.connectWait ?? DefaultStoreLimits.connectWait }
    package var requestTimeout: Duration { base.facets?.requestTimeout ?? DefaultStoreLimits.requestTimeout }

    /// Sends nothing, so no fault applies; the request that follows gets it.
    package func awaitConnection(for name: LockName, waitLimit: WaitLimit) async throws {
        try await base.facets?.awaitConnection(for: name, waitLimit: waitLimit)
    }

    package func lookupLimit(ofRequestAt start: LeaseClock.Instant) -> LeaseClock.Instant? {
        base.facets?.lookupLimit(ofRequestAt: start)
    }

    package func isPartOfFailover(_ failure: LockError) -> Bool { base.facets?.isPartOfFailover(failure) ?? false }

    package func server(of name: LockName) -> String? { base.facets?.server(of: name) }

    package func removeWaiter(_ claim: LockClaim) async throws {
        try await call(.forceRelease) { try await base.forceWithdrawal(of: claim) }
    }

    package var canLoseData: Bool { true }

    package func pause(of name: LockName) async throws -> GrantPause? { try await base.facets?.pause(of: name) }

    package func checkDurability(of write: DurableWrite, beside name: LockName) async throws {
        try await base.facets?.checkDurability(of: write, beside: name)
    }

    package func writeDurableNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool
    {
        try await call(.writeNote) { try await base.writeNote(bytes, under: claim, keptFor: time, isDurable: true) }
    }

    package func saveRemoval(of write: DurableWrite, beside name: LockName) async {
        await base.facets?.saveRemoval(of: write, beside: name)
    }

    package func hasReconnected(within time: Duration) -> Bool { base.facets?.hasReconnected(within: time) ?? false }
}
