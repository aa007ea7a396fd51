// Status and forced release for a name that may be a resource pool. A store knows only plain locks: a held resource is
// its own lock plus an *entry* (a shared claim on the pool's name), and a waiter is a *ticket* (a claim on
// `NAME:pool`). These functions read or remove such claims together, so that users can treat a pool as one name. For a
// plain lock they give the plain result.

extension LockStore {
    /// The status of a name as users see it.
    ///
    /// `signal` is raised when its holders may have changed, or a pool without holders may have lost its last waiter.
    func statusIncludingPool(of name: LockName, raising signal: ChangeSignal? = nil) async throws -> LockStatus {
        let first = try await status(of: name, raisingIfGiven: signal)
        let queueSignal = first.holders.isEmpty ? signal : nil
        let queue = try await poolQueue(of: name, isRequired: first.hasPoolEntries, raising: queueSignal)
        let hasTickets = queue?.hasPoolTickets == true
        guard first.hasPoolEntries || hasTickets || first.holders.isEmpty else { return first }
        // A waiter adds its entries before it leaves the queue. Reading the entries again, after the queue, ensures
        // that it is seen in at least one of the two.
        let last = try await status(of: name)
        return first.hasPoolEntries || hasTickets || last.hasPoolEntries ? last.asPool(queue: queue) : last
    }

    /// The status of the queue that `name` would have as a pool. Unless `isRequired`, a `LockError` gives `nil`: the
    /// user of a plain lock may have no access to that other name, or its server may be down.
    private func poolQueue(of name: LockName, isRequired: Bool, raising signal: ChangeSignal? = nil) async throws
        -> LockStatus?
    {
        do {
            return try await status(of: PoolLayout(name: name).queue, raisingIfGiven: signal)
        } catch is LockError where !isRequired {
            return nil
        }
    }

    private func status(of name: LockName, raisingIfGiven signal: ChangeSignal?) async throws -> LockStatus {
        guard let signal else { return try await status(of: name) }
        return try await status(of: name, raising: signal)
    }

    /// Removes holders by force, and returns them. The holder of a resource loses both its entry and its lock,
    /// whichever of the two is named.
    func forceReleaseIncludingPool(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        let entry = await entry(beside: name)
        let holders = try await removeHolders(of: name, from: condition)
        if let entry, !holders.isEmpty { try await remove(.owner(entry.owner), from: entry.name) }
        for entry in holders.compactMap(PoolEntry.init(of:)) {
            try await remove(.token(entry.token), from: PoolLayout(name: name).lock(of: entry.resource))
        }
        // A waiter briefly holds the pool's name to learn that a drain has ended. It is not reported as a holder.
        let isPart = PoolLayout(ofQueue: name) != nil || PoolLayout(ofPart: name) != nil
        return holders.filter { isPart || PoolTicket(of: $0) == nil }
    }

    /// Removes a waiter of a pool with all its claims: the one that `condition` names by its owner, or else the first.
    /// Returns `nil` if there is no such waiter.
    func removePoolWaiter(of name: LockName, _ condition: HolderCondition) async throws -> Holder? {
        guard let queue = try await poolQueue(of: name, isRequired: false),
            let waiter = queue.participants.first(where: { condition.matches(owner: $0.owner, token: nil) }),
            let ticket = waiter.owner
        else { return nil }
        if !queue.hasPoolTickets, try await !status(of: name).hasPoolEntries { return nil }
        // All names are scanned, since a ticket may lack the list from which the waiter's other locks are derived.
        for status in capabilities.listsNames ? try await list() : [queue] {
            for claim in status.participants {
                guard let owner = claim.owner, owner == ticket || owner.isInside(ticket) else { continue }
                if claim.token == nil {
                    try await forceWithdrawal(of: LockClaim(name: status.name, mode: claim.mode, owner: owner))
                }
                try await remove(.owner(owner), from: status.name)
            }
        }
        var holder = waiter.holder
        holder.heldSince = nil
        return holder
    }

    /// The entry that belongs to a resource's lock; `nil` if `lock` is no such lock, or has no entry.
    private func entry(beside lock: LockName) async -> LockClaim? {
        guard let layout = PoolLayout(ofPart: lock), let resource = layout.resource(of: lock),
            let status = try? await status(of: layout.name), let owner = PoolEntry.latest(in: status)[resource]?.owner
        else { return nil }
        return LockClaim(name: layout.name, mode: .shared, owner: owner)
    }

    private func remove(_ holder: HolderCondition, from name: LockName) async throws {
        do {
            _ = try await forceRelease(name, from: holder)
        } catch LockError.busy {
            // The holder has gone already.
        }
    }

    /// Removes holders by force. Users know the holder of a resource by the token of the resource's lock, and not by
    /// that of its entry, so a token is looked up in the labels of the entries.
    private func removeHolders(of name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        guard case .token(let token) = condition else { return try await forceRelease(name, from: condition) }
        let holders = try await status(of: name).holders
        let entries = holders.filter { $0.poolEntry != nil }
        guard !entries.isEmpty else { return try await forceRelease(name, from: condition) }
        let owners = entries.filter { $0.poolEntry?.token == token }.compactMap(\.owner)
        guard owners.count <= 1 else {
            throw LockError.invalid("several resources of \"\(name)\" have this token; name the holder by its owner id")
        }
        guard let owner = owners.first else { throw LockError.busy(name, Contention(holders: holders.map(\.holder))) }
        return try await forceRelease(name, from: .owner(owner))
    }
}
