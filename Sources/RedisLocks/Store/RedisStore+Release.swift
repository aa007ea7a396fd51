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
        let savedTTL = queue.holder(claim.owner).flatMap { $0.isAttached || $0.isInSnapshot ? $0.claimant.ttl : nil }
        let removal = try await queue.release(claim, after: delay, on: self)
        if let savedTTL, removal == .removed {
            await saveRemoval(of: .detachedLease(ttl: savedTTL), beside: claim.name)
        }
        return removal
    }

    package func sendRelease(of claim: LockClaim, keptFor kept: Duration?) async throws -> ClaimRemoval {
        let keys = try keys(of: claim.name)
        let start = clock.now
        // Not every server reports changes.
        defer { observers.raise(keys.lock) }
        return try await translatingErrors(in: keys.slot) {
            let found = try await calls.run(ReleaseRequest(owner: claim.owner, keys: keys, keptFor: kept)).value
            if found != .nothing { repeater?.released(claim, keptUntil: kept.map(start.advanced(by:))) }
            if found == .held, let kept { try await confirmRelease(of: claim, keys, keptFor: kept, since: start) }
            return switch found {
            case .held: .removed
            // A waiter only leaves the queue: no key is kept.
            case .queued: kept == nil ? .removed : .notFound
            case .nothing: .notFound
            }
        }
    }

    /// Sends a deferred release once more, if the replicas or the disk must have it.
    private func confirmRelease(
        of claim: LockClaim,
        _ keys: LockKeys,
        keptFor kept: Duration,
        since start: LeaseClock.Instant
    )
        async throws
    {
        let rest = kept - start.duration(to: clock.now)
        guard rest > .zero else { return }
        let request = ReleaseRequest(owner: claim.owner, keys: keys, keptFor: rest)
        let write = DurableWrite.deferredRelease(delay: kept)
        if configuration.mustKeep(write) {
            _ = try await durability.keep(write, in: keys.slot, if: { $0 == .held }) { try await $0.run(request) }
        } else if replication != nil {
            _ = try await confirmed({ $0 == .held }) { try await $0.run(request) }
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
    /// Another program's lock has neither an owner nor a token, and is only released without a condition. A key
    /// that cannot be a lock, such as one without an expiry, is refused with `LockError.invalid`.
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
            case .noLock(let type):
                throw LockError.invalid(
                    "the key of \"\(name)\" is a \(excerpt(type)) that cannot be a lock, and may be another program's data; "
                        + "use another name or a prefix, or delete the key with DEL in redis-cli"
                )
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

extension RedisStore {
    package var releasesPromptly: Bool { true }

    package func release(_ claim: LockClaim, reportingTo report: @escaping @Sendable (PromptRelease) -> Void) {
        guard let record = queue.beginPromptRelease(of: claim.owner, on: self, reportingTo: report) else { return }
        calls.start(FreeRequest(record: record, store: self))
    }
}
