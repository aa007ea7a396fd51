public import DistributedLocks
import NetworkSupport

extension RedisStore {
    /// Releases a claim, or withdraws it; see `LockStore.release`.
    public func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        try await release(claim, after: .zero)
    }

    /// A deferred release: the server releases the claim after `delay`; see `LockStore.release`.
    ///
    /// The key stays with that time to live, and this client neither renews nor watches it. The first waiter in the
    /// queue gets the lock when the key expires. A repeated request may shorten the time, and never extends it.
    public func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval {
        _ = try keys(of: claim.name)
        return try await queue.release(claim, after: delay, on: self)
    }

    package func sendRelease(of claim: LockClaim, keptFor kept: Duration?) async throws -> ClaimRemoval {
        let keys = try keys(of: claim.name)
        let start = clock.now
        // Not every server reports changes.
        defer { observers.raise(keys.lock) }
        return try await translatingErrors(in: keys.slot) {
            let found = try await calls.run(ReleaseRequest(owner: claim.owner, keys: keys, keptFor: kept)).value
            if found != .nothing { repeater?.released(claim, keptUntil: kept.map(start.advanced(by:))) }
            let rest = (kept ?? .zero) - start.duration(to: clock.now)
            if found == .held, replication != nil, rest > .zero {
                // Once more, for the replicas.
                _ = try await confirmed({ $0 == .held }) {
                    try await $0.run(ReleaseRequest(owner: claim.owner, keys: keys, keptFor: rest))
                }
            }
            return switch found {
            case .held: .removed
            // A waiter only leaves the queue: no key is kept.
            case .queued: kept == nil ? .removed : .notFound
            case .nothing: .notFound
            }
        }
    }

    package func sendLastRelease(of claim: LockClaim, keptFor kept: Duration?, until deadline: LeaseClock.Instant) async
        -> Bool
    {
        guard let keys = try? keys(of: claim.name), isConnected(to: keys.slot) else { return false }
        let keptUntil = kept.map(clock.now.advanced(by:))
        defer { repeater?.released(claim, keptUntil: keptUntil) }
        let request = ReleaseRequest(owner: claim.owner, keys: keys, keptFor: kept)
        return (try? await calls.run(request, until: deadline)) != nil
    }

    /// Forces the release of a lock, even that of another library; see `LockStore.forceRelease`.
    ///
    /// Another program's lock has neither an owner nor a token, and is only released without a condition.
    public func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        let keys = try keys(of: name)
        defer { observers.raise(keys.lock) }
        return try await translatingErrors(in: keys.slot) {
            switch try await calls.run(ForceRequest(keys: keys, condition: condition)).value {
            case .taken(let holders):
                if case .owner(let owner) = condition {
                    repeater?.released(LockClaim(name: name, mode: .exclusive, owner: owner))
                }
                return holders
            case .spared(let holders): throw LockError.busy(name, Contention(holders: holders))
            }
        }
    }
}

extension ScriptCalls {
    /// See `ReleaseRepeater.Send`.
    func repeatRelease(of claim: LockClaim, keptFor kept: Duration?) async -> Bool {
        do {
            _ = try await run(ReleaseRequest(owner: claim.owner, keys: keys(of: claim.name), keptFor: kept))
            return false
        } catch {
            return (error as? RESPError).map { $0.isTransient || $0.lacksReplicas } ?? false
        }
    }
}

extension RedisStore: PromptReleasing {
    package func release(_ claim: LockClaim, reportingTo report: @escaping @Sendable (PromptRelease) -> Void) {
        guard let record = queue.beginPromptRelease(of: claim.owner, on: self, reportingTo: report) else { return }
        calls.start(FreeRequest(record: record, store: self))
    }
}
