public import DistributedLocks
package import NetworkSupport

// What a holder does with its claim: renew, detach, attach, change the mode, and write a note. Each write checks in the
// same compare-and-swap that the claim is still held. A lease counts from the time at which its write was sent, not
// from the reply, so that the holder's deadline comes before the expiry that other clients see.
extension KubernetesStore {
    /// Extends leases, with one write for each name; see `LockStore.renew`.
    public func renew(_ requests: [RenewalRequest]) async -> [Renewal] {
        // One contended name delays the answers for all, so conflicts extend a renewal only up to a third of the lease.
        // By then the service sends the next one, so a holder that waits for its turn always has a renewal pending.
        let limit = (requests.map(\.ttl).min() ?? .zero) / 3
        return await withTaskGroup(of: (Int, Renewal).self) { group in
            for (index, request) in requests.enumerated() {
                group.addTask { (index, await self.renew(request, competesFor: limit)) }
            }
            return await group.reduce(into: []) { $0.append($1) }.sorted { $0.0 < $1.0 }.map(\.1)
        }
    }

    private func renew(_ request: RenewalRequest, competesFor limit: Duration = .zero) async -> Renewal {
        do {
            let (loss, sent) = try await change(request.claim.name, .renewal(competesFor: limit)) {
                annotation,
                write,
                _ in
                annotation.record.renew(request.claim.owner, ttl: request.ttl, write)
            }
            guard let loss else {
                return .confirmed(.until(LeaseTerm(ttl: request.ttl).deadline(confirmedBySending: sent)))
            }
            monitor.lose(request.claim.owner, loss)
            return .refused(loss)
        } catch {
            return .unknown(error as? LockError ?? RequestFailure.cancelled.lockError(store: label))
        }
    }

    /// Detaches a claim, which then expires after its time to live; see `LockStore.detach`.
    public func detach(_ claim: LockClaim) {
        queue.detach(claim.owner, on: self)
    }

    /// Attaches a detached claim; see `LockStore.attach`.
    public func attach(_ request: RenewalRequest, token: FencingToken) async throws -> Grant? {
        try await queue.attach(request, token: token, on: self) { await renew(request) }
    }

    package func holdBegan(_ record: ClaimRecord) {
        monitor.beginHold(record)
        // An attached claim is reviewed after its renewal, which puts the Lease into the cache.
        if !record.isAttached { monitor.review(record.name) }
    }

    package func holdEnded(_ record: ClaimRecord) { monitor.endHold(record) }

    /// Downgrades the writer, or upgrades the only reader; see `LockStore.changeMode(of:to:)`.
    public func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        // A downgrade always writes, so that an upgrade that is still in flight gets a conflict.
        let answer = try await change(claim.name, mode == .shared ? .downgrade : .holding) { annotation, write, _ in
            try annotation.record.setMode(mode, of: claim.owner, write)
        }.value
        if answer == .notHeld { monitor.lose(claim.owner, .removed) }
        return answer
    }

    /// Replaces the note beside the name of a held claim, for at most ten years; see `LockStore.writeNote`.
    public func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        try LockNote.check(bytes)
        return try await change(claim.name) { [label] (annotation, write, earlier: Bool?) in
            guard let entry = annotation.record[claim.owner], entry.state == .held, entry.mode == .exclusive else {
                // An attempt without a reply may have stored the note while the claim was held, so `false` could be
                // wrong.
                guard earlier == true else { return false }
                throw LockError.unreachable(store: label, reason: "the reply to a write was lost")
            }
            annotation.note = bytes.isEmpty ? nil : write.stamp.time.map { .init(bytes: bytes, until: $0 + time) }
            // Forces a write even if the note is unchanged.
            annotation.lastWrite = write.stamp
            return true
        }.value
    }
}
