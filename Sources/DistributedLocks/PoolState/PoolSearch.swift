/// One waiter's knowledge of the resources, and its decisions: which locks to try, and which to queue for.
///
/// As a rule it queues for none. The exceptions are a resource that is locked without an entry, and one whose holder
/// has to be told of the waiter.
struct PoolSearch: Sendable {
    /// After this time a holder that was asked to yield no longer counts, and another one is asked.
    private static let yieldTimeout = Duration.seconds(120)
    /// How long a resource with a damaged file is skipped. An operator may have removed the file by then.
    private static let damageTimeout = Duration.seconds(5)
    /// A waiter follows the locks of at most so many resources one by one.
    private static let longestFollowedList = 16

    private let list: [ResourceName]
    private let count: Int
    private var entries: [ResourceName: (entry: PoolEntry, owner: OwnerID?)] = [:]
    private var open: [ResourceName] = []
    /// The resources that look free, and were locked.
    private var hidden: Set<ResourceName> = []
    /// The tokens of the holders that were asked to yield.
    private var asked: [ResourceName: (token: FencingToken, time: LeaseClock.Instant)] = [:]
    /// The last token that this waiter had of a resource. Older entries are stale.
    private var lastTokens: [ResourceName: FencingToken] = [:]
    private var damaged: Set<ResourceName> = []
    /// When to try the damaged resources again.
    private(set) var damageRetry: LeaseClock.Instant?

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

    /// Skips a resource for a while. Returns whether enough others are left.
    mutating func wasDamaged(_ resource: ResourceName, at now: LeaseClock.Instant) -> Bool {
        damaged.insert(resource)
        hidden.remove(resource)
        asked[resource] = nil
        damageRetry = now.advanced(by: Self.damageTimeout)
        return list.count - damaged.count >= count
    }

    mutating func retryDamaged(at now: LeaseClock.Instant) {
        guard let due = damageRetry, due <= now else { return }
        damaged = []
        damageRetry = nil
    }

    /// The resources to try.
    var candidates: [ResourceName] {
        sound.filter { entries[$0] == nil && !hidden.contains($0) && asked[$0] == nil }
    }

    private var sound: [ResourceName] { damaged.isEmpty ? open : open.filter { !damaged.contains($0) } }

    /// The resources of the list and the tokens of their holders, if following their locks is cheaper than following
    /// the entries: the waiter needs a holder to leave, and most entries are for other resources. Otherwise empty.
    var locksToFollow: [(resource: ResourceName, token: FencingToken?)] {
        guard list.count <= Self.longestFollowedList, list.count * 4 <= entries.count else { return [] }
        guard list.count(where: { entries[$0] == nil }) < count else { return [] }
        return list.map { ($0, entries[$0]?.entry.token) }
    }

    /// Whether a client of 0.2.0 holds one of its resources. The first waiter for that has to queue for it.
    var hasHolderWithoutOffers: Bool { list.contains { entries[$0]?.entry.makesOffers == false } }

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
        let yielding = sound.filter { offered.contains($0) && asked[$0] == nil }
        let missing = count - candidates.count - asked.values.count { $0.time.duration(to: now) < Self.yieldTimeout }
        if missing > 0, candidates.count + asked.count + yielding.count >= count {
            // A holder of several resources yields all of them. The largest come first, so that few yield.
            let holders = yielding.groups { entries[$0]?.owner?.high ?? 0 }.sorted { $0.count > $1.count }
            let chosen = holders.last { $0.count >= missing } ?? holders.flatMap(\.self)
            for resource in chosen.prefix(missing) { asked[resource] = entries[resource].map { ($0.entry.token, now) } }
        }
        return sound.filter {
            hidden.contains($0) || asked[$0] != nil || offers != nil && entries[$0]?.entry.makesOffers == false
        }
    }

    private func valid(_ offers: [PoolEntry]) -> Set<ResourceName> {
        Set(offers.filter { entries[$0.resource]?.entry.token == $0.token }.map(\.resource))
    }
}
