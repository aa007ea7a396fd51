/// Inspection and forced release for names that may be pools.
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
        // A waiter leaves the queue after it has its entries, so only a read after that of the queue misses none.
        let last = try await status(of: name)
        return first.hasPoolEntries || hasTickets || last.hasPoolEntries ? last.asPool(queue: queue) : last
    }

    /// The user of a plain lock may have no access to that other name, or its server may be down.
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

    /// Removes holders. The holder of a resource loses its entry and its lock, whichever of the two is named.
    func forceReleaseIncludingPool(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        let entry = await entry(beside: name)
        let holders = try await take(name, from: condition)
        if let entry, !holders.isEmpty { try await remove(.owner(entry.owner), from: entry.name) }
        for entry in holders.compactMap(PoolEntry.init(of:)) {
            try await remove(.token(entry.token), from: PoolLayout(name: name).lock(of: entry.resource))
        }
        // A waiter passes through the pool's name at the end of a drain, and is no holder for that.
        let isPart = PoolLayout(ofQueue: name) != nil || PoolLayout(ofPart: name) != nil
        return holders.filter { isPart || PoolTicket(of: $0) == nil }
    }

    /// Removes a waiter of a pool, with all that it holds: the one with an owner, or the first one.
    func removePoolWaiter(of name: LockName, _ condition: HolderCondition) async throws -> Holder? {
        guard let queue = try await poolQueue(of: name, isRequired: false),
            let waiter = queue.participants.first(where: { condition.matches(owner: $0.owner, token: nil) }),
            let ticket = waiter.owner
        else { return nil }
        if !queue.hasPoolTickets, try await !status(of: name).hasPoolEntries { return nil }
        // Its lane and its resources cannot be derived from a ticket without a list.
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

    /// The entry of a resource's lock.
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
            // It has gone already.
        }
    }

    /// The holder of a pool is known by the token of its resource, not that of its entry.
    private func take(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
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
