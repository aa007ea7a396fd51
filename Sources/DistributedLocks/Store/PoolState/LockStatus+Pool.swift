// Presents the locks of a resource pool to users as one name. In the store, each held resource has its own lock and an
// *entry* (a shared claim on the pool's name), and each waiter has a *ticket* (a claim on `NAME:pool`). Their labels
// say which resource is held or wanted.
//
// Users see entries as holders and tickets as waiters. A request briefly has both, and counts as a waiter until it has
// all its entries. Its claims are linked by their owner IDs: the upper half of each is the lower half of the ticket's.

extension LockStatus {
    var participants: [Participant] { holders + waiters }

    /// Whether this raw status is that of a pool's name in use.
    var hasPoolEntries: Bool { participants.contains { $0.mode == .shared && $0.hasPoolLabel } }

    /// Whether this raw status is that of a pool's queue in use. The name cannot tell, since a user's own lock may end
    /// in `:pool` too.
    var hasPoolTickets: Bool { participants.contains { PoolTicket(of: $0.holder) != nil } }

    /// Whether this status, already converted for users, shows a pool.
    package var isPool: Bool { participants.contains { $0.resource != nil || $0.wantedCount != nil } }

    /// The participants of a pool's queue that do not have all their entries in this status. The others are about to
    /// leave the queue, and may have begun their work.
    func unserved(of queued: [Participant]) -> [Participant] {
        guard !queued.isEmpty else { return [] }
        var entryCounts: [UInt64: Int] = [:]
        for holder in holders where holder.poolEntry != nil {
            if let owner = holder.owner { entryCounts[owner.high, default: 0] += 1 }
        }
        return queued.filter { waiter in
            guard let owner = waiter.owner, let entries = entryCounts[owner.low] else { return true }
            return entries < PoolTicket(of: waiter.holder, withList: false)?.count ?? 1
        }
    }

    /// Converts the raw status of a pool's name into the one for users: holders with their resources, and the waiters
    /// of `queue`. Stale entries, which a crashed holder can leave, are hidden.
    func asPool(queue: LockStatus?) -> LockStatus {
        let latest = PoolEntry.latest(in: self)
        let queued = unserved(of: queue?.participants ?? [])
        let tickets = Set(queued.compactMap(\.owner?.low))
        var pool = self
        pool.holders = holders.compactMap { participant in
            guard !participant.isInside(tickets), PoolTicket(of: participant.holder) == nil else { return nil }
            guard let entry = participant.poolEntry else { return participant }
            guard latest[entry.resource]?.entry.token == entry.token else { return nil }
            var participant = participant
            (participant.resource, participant.token, participant.holder.label) = (
                entry.resource.text, entry.token, entry.label
            )
            return participant
        }
        let shown = queued.map(\.asPoolWaiter)
        // Waiters appear in the order of service: claims on the name itself (drains), `--next`, and then the others.
        pool.waiters = waiters.filter { !$0.hasPoolLabel }
        pool.waiters += shown.filter(\.holder.goesNext)
        pool.waiters += shown.filter { !$0.holder.goesNext }
        return pool
    }

    /// Converts a store's list of all locks, so that each pool in use appears as one name. The lock of a resource stays
    /// in the list if it has no matching entry, as when a client has locked it directly.
    static func mergingPools(_ list: [LockStatus]) -> [LockStatus] {
        guard list.contains(where: { $0.participants.contains(where: \.hasPoolLabel) }) else { return list }
        var byName = Dictionary(list.map { ($0.name, $0) }) { first, _ in first }
        let pools =
            list.compactMap { status in
                status.hasPoolTickets ? PoolLayout(ofQueue: status.name)?.name : nil
            } + list.filter { $0.hasPoolEntries && !$0.isPoolHelper }.map(\.name)
        let tickets = Set(list.filter(\.hasPoolTickets).flatMap(\.participants).compactMap(\.owner?.low))
        for name in Set(pools).sorted() {
            let (layout, status) = (PoolLayout(name: name), byName[name] ?? LockStatus(name: name))
            for entry in status.participants.compactMap(\.poolEntry) {
                guard let lock = try? layout.lock(of: entry.resource) else { continue }
                if byName[lock]?.holders.first?.token == entry.token { byName[lock] = nil }
            }
            byName[name] = status.asPool(queue: (try? layout.queue).flatMap { byName.removeValue(forKey: $0) })
        }
        return byName.values.compactMap { status in
            var status = status
            if !status.isPool {
                status.holders.removeAll { $0.hasPoolLabel || $0.isInside(tickets) }
                status.waiters.removeAll { $0.hasPoolLabel || $0.isInside(tickets) }
            }
            return status.isIdle ? nil : status
        }.sorted { $0.name < $1.name }
    }

    /// Whether this is a lane or the lock of the offers, whose names continue with a comma after `:pool:`.
    private var isPoolHelper: Bool {
        PoolLayout(ofPart: name)?.resource(of: name)?.bytes.first == UInt8(ascii: ",")
    }
}

extension LockStatus.Participant {
    fileprivate var asPoolWaiter: Self {
        let ticket = poolTicket
        var waiter = Self(holder: holder, mode: mode, owner: owner)
        waiter.holder.heldSince = nil
        waiter.holder.label = ticket.label
        waiter.holder.goesNext = ticket.goesNext
        waiter.wantedCount = ticket.count
        waiter.wantedResources = ticket.list?.map(\.text)
        return waiter
    }

    fileprivate var hasPoolLabel: Bool { poolEntry != nil || PoolTicket(of: holder) != nil }

    /// Whether this claim belongs to, or is nested in, one of the claims whose owner IDs have these lower halves.
    func isInside(_ owners: Set<UInt64>) -> Bool { owner.map { owners.contains($0.high) } ?? false }
}
