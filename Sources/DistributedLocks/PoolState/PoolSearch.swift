/// One waiter's knowledge of the resources, and its decisions: which locks to try, and which to queue for.
///
/// As a rule it queues for none. The exceptions are a resource that is locked without an entry, and one whose holder
/// has to be told of the waiter.
struct PoolSearch: Sendable {
    /// After this time a holder that was asked to yield no longer counts, and another one is asked.
    private static let yieldTimeout = Duration.seconds(120)
    /// A waiter follows the locks of at most so many resources one by one.
    private static let longestFollowedList = 16

    private var list: [ResourceName]
    private let count: Int
    private var entries: [ResourceName: (entry: PoolEntry, owner: OwnerID?)] = [:]
    private var open: [ResourceName] = []
    /// The resources that look free, and were locked.
    private var hidden: Set<ResourceName> = []
    /// The tokens of the holders that were asked to yield.
    private var asked: [ResourceName: (token: FencingToken, time: LeaseClock.Instant)] = [:]
    /// The last token that this waiter had of a resource. Older entries are stale.
    private var lastTokens: [ResourceName: FencingToken] = [:]

    /// `list` is in the order of preference.
    init(_ count: Int, of list: [ResourceName]) { (self.count, self.list) = (count, list) }

    /// Takes the status of the pool's name, and the waiters ahead.
    mutating func update(_ holders: LockStatus, earlier: [PoolTicket]) {
        entries = PoolEntry.latest(in: holders).filter { resource, held in
            lastTokens[resource].map { $0 < held.entry.token } ?? true
        }
        open = PoolSchedule(earlier: earlier, taken: []).open(of: list)
        let open = Set(open)
        hidden = hidden.filter { open.contains($0) && entries[$0] == nil }
        asked = asked.filter { open.contains($0) && entries[$0]?.entry.token ?? $1.token == $1.token }
    }

    mutating func wasGranted(_ resource: ResourceName, _ token: FencingToken) {
        hidden.remove(resource)
        (lastTokens[resource], entries[resource], asked[resource]) = (token, nil, nil)
    }

    mutating func wasBusy(_ resource: ResourceName) { hidden.insert(resource) }

    /// Gives up on a resource that cannot be locked. Returns whether enough others are left.
    mutating func exclude(_ resource: ResourceName) -> Bool {
        list.removeAll { $0 == resource }
        open.removeAll { $0 == resource }
        return list.count >= count
    }

    /// The resources to try.
    var candidates: [ResourceName] { open.filter { entries[$0] == nil && !hidden.contains($0) && asked[$0] == nil } }

    /// The resources of the list and the tokens of their holders, if following their locks is cheaper than following
    /// the entries: the waiter needs a holder to leave, and most entries are for other resources. Otherwise empty.
    var locksToFollow: [(resource: ResourceName, token: FencingToken?)] {
        guard list.count <= Self.longestFollowedList, list.count * 4 <= entries.count else { return [] }
        guard list.count(where: { entries[$0] == nil }) < count else { return [] }
        return list.map { ($0, entries[$0]?.entry.token) }
    }

    /// Whether the departure of earlier waiters alone could serve this one.
    func isHeldUp(offers: [PoolEntry]) -> Bool {
        let offered = valid(offers)
        return open.count < list.count && list.count { entries[$0] == nil || offered.contains($0) } >= count
    }

    /// The resources to queue for, when the candidates are too few.
    ///
    /// `offers` is `nil` if the store does not report waiters to holders.
    mutating func toQueueFor(offers: [PoolEntry]?, at now: LeaseClock.Instant) -> [ResourceName] {
        guard open.count >= count else { return [] }
        let offered = valid(offers ?? [])
        let yielding = open.filter { offered.contains($0) && asked[$0] == nil }
        let missing = count - candidates.count - asked.values.count { $0.time.duration(to: now) < Self.yieldTimeout }
        if missing > 0, candidates.count + asked.count + yielding.count >= count {
            // A holder of several resources yields all of them. The largest come first, so that few yield.
            let holders = yielding.groups { entries[$0]?.owner?.high ?? 0 }.sorted { $0.count > $1.count }
            let chosen = holders.last { $0.count >= missing } ?? holders.flatMap(\.self)
            for resource in chosen.prefix(missing) { asked[resource] = entries[resource].map { ($0.entry.token, now) } }
        }
        return open.filter {
            hidden.contains($0) || asked[$0] != nil || offers != nil && entries[$0]?.entry.makesOffers == false
        }
    }

    private func valid(_ offers: [PoolEntry]) -> Set<ResourceName> {
        Set(offers.filter { entries[$0.resource]?.entry.token == $0.token }.map(\.resource))
    }
}
