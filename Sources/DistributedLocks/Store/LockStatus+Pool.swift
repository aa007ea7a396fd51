extension LockStatus {
    /// The name of the queue, if a store's status is that of a pool in use.
    var poolQueue: LockName? {
        guard holders.contains(where: { $0.poolEntry != nil }) else { return nil }
        return try? PoolLayout(name: name).queue
    }

    /// A store's status of a pool as users see it: holders with their resources, and the waiters of the queue.
    func asPool(queue: LockStatus?) -> LockStatus {
        // The entry of a crashed holder may outlast its resource's lease, and so meet that of the next holder.
        let entries = holders.compactMap(\.poolEntry).map { (Array($0.resource.utf8), $0.token) }
        let latest = Dictionary(entries, uniquingKeysWith: max)
        var pool = self
        pool.holders = holders.compactMap { participant in
            guard let entry = participant.poolEntry else { return participant }
            guard latest[Array(entry.resource.utf8)] == entry.token else { return nil }
            var participant = participant
            (participant.resource, participant.token, participant.holder.label) = (
                entry.resource, entry.token, entry.label
            )
            return participant
        }
        let queued = queue.map { $0.holders + $0.waiters } ?? []
        // A claim on the name itself that waits for the pool to drain comes first. An entry waits only behind such a
        // claim, and its client is still in the queue.
        pool.waiters =
            waiters.filter { $0.poolEntry == nil }
            + queued.map { participant in
                var holder = participant.holder
                holder.heldSince = nil
                return Participant(holder: holder, mode: participant.mode, owner: participant.owner)
            }
        return pool
    }

    /// A store's list with each pool in use as one name.
    static func mergingPools(_ list: [LockStatus]) -> [LockStatus] {
        guard list.contains(where: { $0.poolQueue != nil }) else { return list }
        let byName = Dictionary(list.map { ($0.name, $0) }) { first, _ in first }
        var parts: Set<LockName> = []
        let merged = list.map { status in
            guard let queue = status.poolQueue else { return status }
            parts.insert(queue)
            for entry in status.holders.compactMap(\.poolEntry) {
                guard let lock = try? PoolLayout(name: status.name).lock(of: entry.resource) else { continue }
                if byName[lock]?.holders.first?.token == entry.token { parts.insert(lock) }
            }
            return status.asPool(queue: byName[queue])
        }
        return merged.filter { !parts.contains($0.name) }
    }
}

extension LockStatus.Participant {
    var poolEntry: PoolLayout.Entry? { mode == .shared ? PoolLayout.Entry(of: holder) : nil }
}
