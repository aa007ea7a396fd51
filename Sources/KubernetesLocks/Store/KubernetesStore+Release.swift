public import DistributedLocks
import NetworkSupport

// Normal, deferred and forced releases, each as one change of the Lease. A change is repeated if its reply is lost, and
// may then find its own effect. So it uses the result of the lost attempt (`earlier`): a release still reports that it
// has removed the claim, and a forced release removes no later holder.
extension KubernetesStore {
    /// Releases a claim, or withdraws it; see `LockStore.release`.
    public func release(_ claim: LockClaim) async throws -> ClaimRemoval { try await release(claim, after: .zero) }

    /// A deferred release; see `LockStore.release`. For a client that comes later, it ends up to 2 s late.
    public func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval {
        try await queue.release(claim, after: delay, on: self)
    }

    package func sendRelease(of claim: LockClaim, keptFor kept: Duration?) async throws -> ClaimRemoval {
        await awaitCredentials()
        return try await result(of: remove(claim, keptFor: kept), claim.name).value
    }

    package func sendLastRelease(of claim: LockClaim, keptFor kept: Duration?, until deadline: LeaseClock.Instant) async
        -> Bool
    {
        guard api.health.isConnected else { return false }
        return (try? await remove(claim, keptFor: kept, until: deadline).outcome().get()) != nil
    }

    /// Submits the removal of a claim. With `time`, the claim stays until that has passed, counted from this call.
    private func remove(_ claim: LockClaim, keptFor time: Duration?, until deadline: LeaseClock.Instant? = nil)
        -> SubmittedChange<ClaimRemoval>
    {
        let end = time.map(clock.now.advanced(by:))
        return writer.submit(claim.name, .release(claim.owner, until: deadline)) { [clock] annotation, write, earlier in
            let rest = end.map(clock.now.duration(to:)) ?? .zero
            let removal =
                rest > .zero
                ? annotation.record.keep(claim.owner, for: rest, write) : annotation.record.remove(claim.owner)
            return earlier == .removed && !annotation.record.revoked.contains(claim.owner) ? .removed : removal
        }
    }

    /// Forces the release of a lock, also of another library's; see `LockStore.forceRelease`.
    public func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        try await change(name) { (annotation, write, earlier: [RecordEntry]?) in
            guard let earlier else { return try annotation.record.revoke(condition, of: name, write) }
            // A retry removes only the holders that the lost attempt has chosen, never their successors.
            for entry in earlier { _ = try? annotation.record.revoke(.owner(entry.owner), of: name, write) }
            return earlier
        }.value.map(\.holder)
    }
}
