public import DistributedLocks
package import NetworkSupport

extension RedisStore {
    /// Extends leases, a hundred of one hash slot in one request; see `LockStore.renew`.
    public func renew(_ requests: [RenewalRequest]) async -> [Renewal] {
        var answers = [Renewal?](repeating: nil, count: requests.count)
        let watched = replication == nil ? watch.watched(among: requests.map(\.claim)) : []
        let requests = Array(requests.enumerated())
        await withTaskGroup(of: [(Int, Renewal)].self) { group in
            for isWatched in [true, false] {
                let slots = requests.filter { watched.contains($1.claim.owner) == isWatched }
                    .groups { self.group(of: $1.claim.name) }
                for batch in slots.flatMap({ $0.batches(of: HolderWatch.batch) }) {
                    group.addTask {
                        Array(zip(batch.map(\.offset), await self.renew(batch.map(\.element), isWatched: isWatched)))
                    }
                }
            }
            for await batch in group {
                for (index, renewal) in batch { answers[index] = renewal }
            }
        }
        return answers.map { $0 ?? .unknown(.unreachable(store: label, reason: "no answer")) }
    }

    private func group(of name: LockName) -> Int { (try? keys(of: name)).map(calls.restrictions.group) ?? 0 }

    private func renew(_ requests: [RenewalRequest], isWatched: Bool) async -> [Renewal] {
        do {
            let leases = try requests.map { request in
                ServerLease(
                    owner: request.claim.owner,
                    keys: try keys(of: request.claim.name),
                    ttl: request.ttl,
                    writerToken: request.writerToken ?? queue.holder(request.claim.owner)?.writerToken
                )
            }
            let durable = requests.filter(\.isDurable).map(\.ttl).max().map { DurableWrite.detachedLease(ttl: $0) }
            let reply: ScriptCalls.Reply<[RenewAnswer]>
            if let durable, configuration.mustKeep(durable) {
                let request = RenewRequest(leases: leases, silenceLimit: nil)
                reply = try await durability.keep(durable, in: request.slot, if: { $0.contains(where: \.isHeld) }) {
                    try await $0.run(request)
                }
            } else {
                reply = try await renewed(leases, isWatched: isWatched)
            }
            let limit = reply.value.contains(where: \.isHeld) ? try await majorityLimit(of: leases, reply) : nil
            return zip(requests, reply.value).map { request, answer in
                if answer == .heldAndAwaited { watch.mayBeAwaited(request.claim.owner) }
                guard answer.isHeld else { return .refused(watch.lose(request.claim.owner) ?? .removed) }
                return renewal(of: request, by: reply, limit: limit)
            }
        } catch let error as RESPError
            where error.isCrossSlot && Set(requests.map { group(of: $0.claim.name) }).count > 1
        {
            // Now that the shards are known, these are grouped by hash slot.
            return await renew(requests)
        } catch {
            let error =
                translate(error, in: requests.first.map { slot(of: $0.claim.name) }) as? LockError
                ?? .unreachable(store: label, reason: "cancelled")
            return requests.map { _ in .unknown(error) }
        }
    }

    /// The latest deadline of renewed leases; `nil` where no majority has to name the primary.
    private func majorityLimit(of leases: [ServerLease], _ reply: ScriptCalls.Reply<[RenewAnswer]>) async throws
        -> LeaseClock.Instant?
    {
        guard let majority, let server = reply.connection.server else { return nil }
        let reliances = leases.map { capabilities.reliance(on: $0.ttl) }
        return try await majority.limit(
            ofRenewalAt: server,
            of: leases[0].keys.slot,
            sent: reply.sent,
            reliance: reliances.max() ?? .zero,
            by: clock.now.advanced(by: (reliances.min() ?? .zero) / 4)
        )
    }

    /// What a renewal means that the server has confirmed.
    private func renewal(
        of request: RenewalRequest,
        by reply: ScriptCalls.Reply<[RenewAnswer]>,
        limit: LeaseClock.Instant?
    )
        -> Renewal
    {
        // A detached lease lasts for all of its time: it has no holder that could stop before the end of a pause.
        if request.isDurable {
            return .confirmed(.until(LeaseTerm(ttl: request.ttl).deadline(confirmedBySending: reply.sent)))
        }
        if let majority, let server = reply.connection.server, let end = request.deadline,
            !majority.mayRenew(leaseEndingAt: end, at: server)
        {
            return .unknown(.unreachable(store: label, reason: "the failover has taken almost all of the lease"))
        }
        let deadline = LeaseTerm(ttl: capabilities.reliance(on: request.ttl)).deadline(confirmedBySending: reply.sent)
        return .confirmed(.until(min(deadline, limit ?? deadline)))
    }

    /// Extends leases, and makes sure that replicas have them.
    func renewed(
        _ leases: [ServerLease],
        isWatched: Bool = false
    ) async throws -> ScriptCalls.Reply<[RenewAnswer]> {
        var request = RenewRequest(
            leases: leases,
            silenceLimit: calls.configuration.silenceLimit(for: leases.map { capabilities.reliance(on: $0.ttl) })
        )
        if isWatched {
            request.isWatching = true
            request.onReply = { [watch] in watch.wereRenewed(leases) }
        }
        return try await confirmed({ $0.contains(where: \.isHeld) }) { try await $0.run(request) }
    }

    /// Attaches a detached claim; see `LockStore.attach`.
    public func attach(_ request: RenewalRequest, token: FencingToken) async throws -> Grant? {
        _ = try keys(of: request.claim.name)
        return try await queue.attach(request, token: token, on: self) { await renew([request])[0] }
    }

    /// Detaches a claim, which then expires after its time to live; see `LockStore.detach`.
    public func detach(_ claim: LockClaim) {
        queue.detach(claim.owner, on: self)
    }

    package func holdBegan(_ record: ClaimRecord) {
        watch.begin(record)
        // Not every server reports changes.
        observers.raise(calls.keys(of: record).lock)
    }

    package func holdEnded(_ record: ClaimRecord) { watch.end(record) }

    /// Upgrades or downgrades a held claim; see `LockStore.changeMode(of:to:)`.
    public func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        let keys = try keys(of: claim.name)
        guard let record = queue.holder(claim.owner) else { return .notHeld }
        record.beginModeChange()
        let lease = ServerLease(owner: claim.owner, keys: keys, ttl: record.claimant.ttl)
        return try await translatingErrors(in: slot(of: claim.name)) {
            let isChange = { (change: ModeChange) in if case .changed = change { true } else { false } }
            let reply = try await confirmed(isChange) { try await $0.run(SetModeRequest(mode: mode, lease: lease)) }
            let change = reply.value
            if mode == .exclusive, case .changed(let token) = change { try checkUpgrade(token, sent: reply.sent, keys) }
            switch change {
            case .changed(let token) where token < record.writerToken ?? token:
                // The server has lost the upgrade, so readers may have joined the writer.
                watch.lose(claim.owner)
                return .notHeld
            case .changed(let token):
                record.writerToken = mode == .exclusive ? token : nil
                watch.setMode(mode, of: record)
            case .refused: break
            case .notHeld: watch.lose(claim.owner)
            }
            return change
        }
    }

    /// An upgrade is a grant, and the server may have lost other readers just before it.
    private func checkUpgrade(_ token: FencingToken, sent: LeaseClock.Instant, _ keys: LockKeys) throws {
        guard let restartGuard = calls.restartGuard(of: keys.slot) else { return }
        var grant = ServerGrant(token: token, confirmed: sent)
        grant.isChecked = true
        guard restartGuard.trustedServer(of: grant) == nil else { return }
        throw RequestFailure.unanswered("the server may have lost locks during the upgrade")
    }

    /// The note beside `name`, and the time of the server; see `LockStore.note`.
    public func note(of name: LockName) async throws -> LockNote {
        try await translatingErrors(in: slot(of: name)) { try await calls.run(NoteRequest(keys: keys(of: name))).value }
    }

    /// Replaces the note beside the name of a claim that is held; see `LockStore.writeNote`. The server keeps it for
    /// that time, at most ten years; without an expiry if it can evict keys.
    public func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        try LockNote.check(bytes)
        return try await translatingErrors(in: slot(of: claim.name)) {
            try await confirmed({ $0 }) { try await $0.run(noteRequest(bytes, under: claim, keptFor: time)) }.value
        }
    }

    func noteRequest(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) throws -> WriteNoteRequest {
        let keys = try keys(of: claim.name)
        guard claim.name.text != LockKeys.serverMarkName else {
            throw LockError.invalid(
                "\"\(claim.name)\" is reserved for the mark of the server; give the job another name"
            )
        }
        // The volatile-* policies evict only keys with an expiry.
        let canEvict = durability.hasMetEvictingServer || calls.restartGuard(of: keys.slot)?.answer?.canEvict == true
        return WriteNoteRequest(note: bytes, owner: claim.owner, keys: keys, keptFor: canEvict ? nil : time)
    }
}
