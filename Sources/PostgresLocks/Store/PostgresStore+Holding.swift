public import DistributedLocks
package import NetworkSupport

// What a holder does: renew its lease, detach and attach it, change its mode, and write its note.
//
// A renewed lease counts from the time before its request was sent, so a slow reply never makes it longer. A
// renewal that fails is `unknown`; only the server's answer makes it `refused`.

extension PostgresStore {
    /// Extends leases, up to 64 in one commit; see `LockStore.renew`.
    public func renew(_ requests: [RenewalRequest]) async -> [Renewal] {
        await withTaskGroup(of: (Int, Renewal).self) { group in
            for (index, request) in requests.enumerated() { group.addTask { (index, await self.renew(request)) } }
            var answers: [(index: Int, renewal: Renewal)] = []
            for await answer in group { answers.append(answer) }
            return answers.sorted { $0.index < $1.index }.map(\.renewal)
        }
    }

    private func renew(_ request: RenewalRequest) async -> Renewal {
        let sent = clock.now
        do {
            // A detached lease lasts for all of its time: it has no holder that could stop before the end of a pause.
            let reliance = request.isDurable ? request.ttl : capabilities.reliance(on: request.ttl)
            let isKept = request.isDurable && client.configuration.mustKeep(.detachedLease(ttl: request.ttl))
            if let loss = try await checks.confirm(request.claim, extendingBy: request.ttl, awaitsStandbys: isKept) {
                return .refused(loss)
            }
            return .confirmed(.until(LeaseTerm(ttl: reliance).deadline(confirmedBySending: sent)))
        } catch {
            return .unknown(LockError(error, store: label))
        }
    }

    /// Detaches a claim, which then expires after its time to live; see `LockStore.detach`.
    public func detach(_ claim: LockClaim) { queue.detach(claim.owner, on: self) }

    /// Attaches a detached claim; see `LockStore.attach`.
    public func attach(_ request: RenewalRequest, token: FencingToken) async throws -> Grant? {
        let grant = try await queue.attach(request, token: token, on: self) { await renew(request) }
        if grant != nil { poller.schedule() }
        return grant
    }

    /// Downgrades the writer, or upgrades the only reader; see `LockStore.changeMode(of:to:)`.
    ///
    /// Other readers join only when the writer's guarded transactions have ended.
    public func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        let change = try await client.ask(Request(change: claim, to: mode)) { answer -> ModeChange? in
            switch answer {
            case .changed(let token): .changed(token)
            case .refused: .refused
            case .lost: .notHeld
            default: nil
            }
        }
        if change == .notHeld { _ = queue.lose(claim.owner, .removed) }
        return change
    }

    /// Replaces the note beside the name of a held claim, for at most ten years; see `LockStore.writeNote`.
    public func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        try await writeNote(bytes, under: claim, keptFor: time, awaitsStandbys: false)
    }

    func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration, awaitsStandbys: Bool)
        async throws -> Bool
    {
        try LockNote.check(bytes)
        let request = Request(note: bytes, under: claim, for: time)
        return try await client.ask(request, awaitsStandbys: awaitsStandbys) { answer -> Bool? in
            switch answer {
            case .written: true
            case .lost: false
            default: nil
            }
        }
    }

    package func holdBegan(_ record: ClaimRecord) {
        guard !record.isAttached else { return }
        checks.recordGrant()
        // A holder needs a connection, and the grant may have come just before the store parked (closed it to wait).
        client.connector.start()
        poller.schedule()
    }

    /// Does nothing: the server sends messages about losses unasked, so there is no watch to end.
    package func holdEnded(_ record: ClaimRecord) {}
}
