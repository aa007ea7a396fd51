public import DistributedLocks
import NetworkSupport

extension RedisStore {
    /// Releases a claim, or withdraws it; see `LockStore.release`.
    public func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        try await waiters.releasing(claim, keptFor: nil) {
            try await release(claim, keptFor: nil) == .nothing ? .notFound : .removed
        }
    }

    /// A deferred release: the server releases the claim after `delay`; see `LockStore.release`.
    ///
    /// The key stays with that time to live, and this client neither renews nor watches it. The first waiter in the
    /// queue gets the lock when the key expires. A repeated request may shorten the time, and never extends it.
    public func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval {
        guard delay > .zero else { return try await release(claim) }
        return try await waiters.releasing(claim, keptFor: delay) {
            // A waiter only leaves the queue: no key is kept.
            try await release(claim, keptFor: delay) == .held ? .removed : .notFound
        }
    }

    private func release(_ claim: LockClaim, keptFor kept: Duration?) async throws -> ReleaseAnswer {
        let keys = try keys(of: claim.name)
        let (mayBeStored, entry) = claims.remove(claim.owner)
        guard mayBeStored else { return .nothing }
        // Not earlier: the caller may be the body that this cancels.
        defer { entry?.endAttachments(.ended) }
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
            return found
        }
    }

    /// Detaches a claim, which then expires after its time to live; see `LockStore.detach`.
    public func detach(_ claim: LockClaim) {
        claims.detach(claim.owner)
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
        guard let keys = claims.removeUncontended(claim.owner) else { return report(.declined) }
        FreeRequest(claim, keys, of: self, isKnown: true, report).send()
    }
}

/// Gives a lock back that no other claim waits for. It is sent at once, without a task. All that needs routing or a
/// retry is declined, and left to ``RedisStore/release(_:)``.
private final class FreeRequest: ScriptRequest {
    typealias Report = @Sendable (PromptRelease) -> Void

    private let claim: LockClaim
    private let keys: LockKeys
    private let store: RedisStore
    private let report: Report
    /// Whether the server is believed to know the script.
    private let isKnown: Bool
    var script: Script { claim.mode == .exclusive ? .free : .share }

    init(_ claim: LockClaim, _ keys: LockKeys, of store: RedisStore, isKnown: Bool, _ report: @escaping Report) {
        (self.claim, self.keys, self.store, self.isKnown, self.report) = (claim, keys, store, isKnown, report)
    }

    func send() {
        guard let connection = store.calls.router.target(for: keys.slot)?.client.current else {
            return report(.declined)
        }
        let (now, batch) = (store.clock.now, store.calls.batchKey(of: keys, claim.mode))
        let deadline = now.advanced(by: store.configuration.requestTimeout)
        connection.send(
            PendingRequest(call: self, isKnown: isKnown, batch: batch, deadline: deadline, sent: now) { self.ended($0) }
        )
    }

    private func ended(_ result: Result<RESPValue, RequestFailure>) {
        switch result {
        case .success(let reply) where read(reply) == true:
            store.repeater?.released(claim)
            // Not every server reports changes.
            store.observers.raise(keys.lock)
            report(.answered(.removed))
        case .success(.error(let error)) where error.code == "NOSCRIPT" && isKnown:
            FreeRequest(claim, keys, of: store, isKnown: false, report).send()
        case .success(.error(let error)) where error.isCrossSlot:
            store.calls.restrictions.noteShards()
            report(.declined)
        case .success, .failure(.notSent): report(.declined)
        case .failure(let failure): report(.failed(failure.lockError(store: store.label)))
        }
    }

    func write(to call: inout ScriptCall) {
        guard claim.mode == .exclusive else {
            if call.keys.count == 0 { call.keys.append(keys) }
            return call.arguments.append(claim.owner)
        }
        call.keys.append(keys.lock)
        call.arguments.append(claim.owner, followedBy: " dlock")
    }

    /// In a batch, the token of the other requests also means "done".
    func read(_ reply: RESPValue) -> Bool? {
        if case .integer(let number) = reply { number == 1 || FencingToken(reply) != nil } else { nil }
    }
}
