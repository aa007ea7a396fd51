package import DistributedLocks
import Synchronization

// A conformance cannot depend on the wrapped store. If that store lacks a facet, each one does what the core does
// without the facet.

extension FaultyStore: PromptReleasing {
    /// Declines a release that has a fault, since delays need a task. ``release(_:)`` continues it with that fault, so
    /// each attempt counts once.
    package func release(_ claim: LockClaim, reportingTo report: @escaping @Sendable (PromptRelease) -> Void) {
        guard let base = base as? any PromptReleasing else { return report(.declined) }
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
}

extension FaultyStore: NoteReading {
    package func noteBytes(of name: LockName) async throws -> [UInt8] {
        guard let base = base as? any NoteReading else { return try await note(of: name).bytes }
        return try await call(.note, on: name) { try await base.noteBytes(of: name) }
    }
}

extension FaultyStore: Reconnecting {
    private var servers: (any Reconnecting)? { base as? any Reconnecting }

    package var connectWait: Duration { servers?.connectWait ?? OutagePolicy.defaultConnectWait }
    package var requestTimeout: Duration { servers?.requestTimeout ?? OutagePolicy.defaultRequestTimeout }

    /// Sends nothing, so no fault applies; the request that follows gets it.
    package func awaitConnection(for name: LockName, waitLimit: WaitLimit) async throws {
        try await servers?.awaitConnection(for: name, waitLimit: waitLimit)
    }

    package func lookupLimit(ofRequestAt start: LeaseClock.Instant) -> LeaseClock.Instant? {
        servers?.lookupLimit(ofRequestAt: start)
    }

    package func isPartOfFailover(_ failure: LockError) -> Bool { servers?.isPartOfFailover(failure) ?? false }
}

extension FaultyStore: ServerNaming {
    package func server(of name: LockName) -> String? { (base as? any ServerNaming)?.server(of: name) }
}

extension FaultyStore: WaiterRemoving {
    package func removeWaiter(_ claim: LockClaim) async throws {
        try await call(.forceRelease) { try await base.forceWithdrawal(of: claim) }
    }
}

extension FaultyStore: RestartAware {
    private var restarting: (any RestartAware)? { base as? any RestartAware }

    package func pause(of name: LockName) async throws -> GrantPause? { try await restarting?.pause(of: name) }

    package func checkDurability(of write: DurableWrite, beside name: LockName) async throws {
        try await restarting?.checkDurability(of: write, beside: name)
    }

    package func writeDurableNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool
    {
        try await call(.writeNote) { try await base.writeNote(bytes, under: claim, keptFor: time, isDurable: true) }
    }

    package func saveRemoval(of write: DurableWrite, beside name: LockName) async {
        await restarting?.saveRemoval(of: write, beside: name)
    }

    package func hasReconnected(within time: Duration) -> Bool { restarting?.hasReconnected(within: time) ?? false }
}
