import DistributedLocks

/// A difference between two looks at a store.
struct StatusChange: Hashable {
    /// What happened.
    enum Kind: String {
        /// A new holder.
        case acquired
        /// A holder is gone.
        case released
        /// A new waiter.
        case waiting
        /// A waiter has left the queue without the lock.
        case left

        /// The words before the participant in a line for people, which ``StatusText`` uses too.
        var words: String {
            switch self {
            case .acquired: "held by"
            case .released: "released by"
            case .waiting: "waiting:"
            case .left: "no longer waiting:"
            }
        }
    }

    var kind: Kind
    var name: LockName
    var participant: LockStatus.Participant

    /// What changed from `before` to `after`, names in order; for each name first the participants that left, then the
    /// new ones.
    static func between(_ before: [LockStatus], _ after: [LockStatus]) -> [StatusChange] {
        let old = Dictionary(before.map { ($0.name, $0) }) { first, _ in first }
        let new = Dictionary(after.map { ($0.name, $0) }) { first, _ in first }
        return Set(old.keys).union(new.keys).sorted().flatMap { name in
            changes(old[name] ?? LockStatus(name: name), new[name] ?? LockStatus(name: name))
        }
    }

    private static func changes(_ old: LockStatus, _ new: LockStatus) -> [StatusChange] {
        func ids(_ participants: [LockStatus.Participant]) -> Set<Identity> { Set(participants.map(Identity.init)) }
        func events(_ kind: Kind, _ list: [LockStatus.Participant], absentFrom others: Set<Identity>) -> [StatusChange]
        {
            list.filter { !others.contains(Identity($0)) }.map {
                StatusChange(kind: kind, name: new.name, participant: $0)
            }
        }
        // A waiter of a pool has other owner ids as a holder.
        let resources = new.holders.filter { $0.resource != nil }.compactMap(\.owner)
        let served = old.waiters.filter { waiter in resources.contains { waiter.owner.map($0.isInside) ?? false } }
        return events(.released, old.holders, absentFrom: ids(new.holders))
            + events(.left, old.waiters, absentFrom: ids(new.waiters + new.holders + served))
            + events(.acquired, new.holders, absentFrom: ids(old.holders))
            + events(.waiting, new.waiters, absentFrom: ids(old.waiters))
    }

    /// The identity of a participant: its owner id, or its holder data in a store without such ids.
    private struct Identity: Hashable {
        let owner: OwnerID?
        let holder: Holder?

        init(_ participant: LockStatus.Participant) {
            owner = participant.owner
            holder = participant.owner == nil ? participant.holder : nil
        }
    }
}
