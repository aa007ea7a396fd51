public import DistributedLocks
import NetworkSupport

// Releasing locks: at once, after a delay, when the store closes, or by force.
//
// A release names its claim's owner, so a repeat never ends another claim. Most releases do not wait for the disk, and
// a crash or a failover can undo them. So the `repeater` remembers recent ones, and sends them again after a reconnect.

extension PostgresStore {
    /// Releases a claim, or withdraws it; see `LockStore.release`.
    ///
    /// The next waiter gets the lock only when the claim's guarded transactions have ended.
    public func release(_ claim: LockClaim) async throws -> ClaimRemoval { try await release(claim, after: .zero) }

    /// A deferred release: the server releases the claim after `delay`; see `LockStore.release`.
    public func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval {
        try await queue.release(claim, after: delay, on: self)
    }

    package func sendRelease(of claim: LockClaim, keptFor kept: Duration?) async throws -> ClaimRemoval {
        let start = clock.now
        let request = Request(.release, claim, for: kept)
        let awaitsStandbys = kept.map { client.configuration.mustKeep(.deferredRelease(delay: $0)) } ?? false
        let removal = try await client.ask(request, awaitsStandbys: awaitsStandbys) { answer -> ClaimRemoval? in
            switch answer {
            case .released: .removed
            case .withdrawn: kept == nil ? .removed : .notFound
            case .unknown: .notFound
            default: nil
            }
        }
        if removal == .removed { repeater.released(claim, keptUntil: kept.map(start.advanced(by:))) }
        return removal
    }

    /// Sends a release while the store closes. A store that has parked (closed its connection to wait) reconnects for
    /// it; one that has lost its connection does not.
    package func sendLastRelease(of claim: LockClaim, keptFor kept: Duration?, until deadline: LeaseClock.Instant) async
        -> Bool
    {
        guard client.connector.isParked || client.session != nil else { return false }
        return (try? await client.send(Request(.release, claim, for: kept), until: .fixed(deadline))) != nil
    }

    /// Forces the release of a lock; see `LockStore.forceRelease`. The holders' guarded transactions are not ended.
    public func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        try await client.ask(Request(force: name, condition)) { answer -> Result<[Holder], LockError>? in
            switch answer {
            case .forced(let holders): .success(holders)
            case .spared(let holders): .failure(.busy(name, Contention(holders: holders)))
            default: nil
            }
        }.get()
    }
}

extension PostgresClient {
    /// Repeats a release after a reconnect. Returns whether to retry; see `ReleaseRepeater.Send`.
    func repeatRelease(of claim: LockClaim, keptFor kept: Duration?) async -> Bool {
        // Without a connection there is no need to retry: the next one repeats all recent releases.
        guard session != nil else { return false }
        do {
            try await send(Request(.release, claim, for: kept))
            return false
        } catch {
            return (error as? PostgresError)?.isTransient ?? false
        }
    }
}
