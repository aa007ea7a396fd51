/// Decides for one waiter of a pool which resource locks to try, and which to queue for. A value without I/O, which
/// ``PoolWaiter`` drives.
///
/// The waiter knows the held resources from their *entries*, the claims that holders add under the pool's name. It only
/// considers *open* resources, which no earlier waiter can use, and as a rule it just tries those without an entry. It
/// queues for a lock in two cases: the lock is held without an entry, so that no entry will show its release; or the
/// holder may yield, and learns of a waiter only from its lock's queue. Such a holder publishes an *offer*.
///
/// So only the first waiter for a resource can ask its holder to stop, and only if that resource would serve the
/// waiter. It asks no more holders than it needs.
struct PoolSearch: Sendable {
    /// After this time a holder that was asked to yield is not counted on any more, and another one is asked.
    private static let yieldTimeout = Duration.seconds(120)
    /// How long a resource with a damaged lock file is skipped. An operator may have removed the file by then.
    private static let damageTimeout = Duration.seconds(5)
    /// The longest list whose locks a waiter follows one by one.
    private static let longestFollowedList = 16

    private let list: [ResourceName]
    private let count: Int
    private var entries: [ResourceName: (entry: PoolEntry, owner: OwnerID?)] = [:]
    /// The resources of the list that no earlier waiter can use.
    private var open: [ResourceName] = []
    /// The resources that have no entry, but were busy when the waiter tried them.
    private var lockedWithoutEntry: Set<ResourceName> = []
    /// The resources whose holders were asked to yield, with the holder's token and the time of asking.
    private var askedToYield: [ResourceName: (token: FencingToken, time: LeaseClock.Instant)] = [:]
    /// The token of this waiter's last grant of each resource. Entries up to that token are stale.
    private var lastTokens: [ResourceName: FencingToken] = [:]
    private var damaged: Set<ResourceName> = []
    /// When to try the damaged resources again.
    private(set) var damageRetry: LeaseClock.Instant?

    /// `list` is in the order of preference.
    init(_ count: Int, of list: [ResourceName]) { (self.count, self.list) = (count, list) }

    /// Takes in the status of the pool's name and the waiters ahead. A request to yield is dropped once its resource
    /// has another holder, or is not open any more.
    mutating func update(_ holders: LockStatus, earlier: [PoolTicket]) {
        entries = PoolEntry.latest(in: holders).filter { resource, held in
            lastTokens[resource].map { $0 < held.entry.token } ?? true
        }
        open = PoolSchedule(earlier: earlier, taken: []).open(of: list)
        let open = Set(open)
        lockedWithoutEntry = lockedWithoutEntry.filter { open.contains($0) && entries[$0] == nil }
        askedToYield = askedToYield.filter { open.contains($0) && entries[$0]?.entry.token ?? $1.token == $1.token }
    }

    /// Records that the waiter has got a lock that it queued for, so any earlier holder has gone.
    mutating func wasGranted(_ resource: ResourceName, _ token: FencingToken) {
        lockedWithoutEntry.remove(resource)
        (lastTokens[resource], entries[resource], askedToYield[resource]) = (token, nil, nil)
    }

    mutating func wasBusy(_ resource: ResourceName) { lockedWithoutEntry.insert(resource) }

    /// Skips a resource with a damaged lock file for a while. Returns whether enough others are left.
    mutating func wasDamaged(_ resource: ResourceName, at now: LeaseClock.Instant) -> Bool {
        damaged.insert(resource)
        lockedWithoutEntry.remove(resource)
        askedToYield[resource] = nil
        damageRetry = now.advanced(by: Self.damageTimeout)
        return list.count - damaged.count >= count
    }

    mutating func retryDamaged(at now: LeaseClock.Instant) {
        guard let due = damageRetry, due <= now else { return }
        damaged = []
        damageRetry = nil
    }

    /// The resources whose locks are worth trying, in the order of preference.
    var candidates: [ResourceName] {
        undamaged.filter { entries[$0] == nil && !lockedWithoutEntry.contains($0) && askedToYield[$0] == nil }
    }

    /// The open resources whose lock files are not known to be damaged.
    private var undamaged: [ResourceName] { damaged.isEmpty ? open : open.filter { !damaged.contains($0) } }

    /// The resources of the list with the tokens of their holders, if following their locks is cheaper than following
    /// the entries; otherwise empty. That is so if the waiter needs a holder to leave, and most entries are for other
    /// resources.
    var locksToFollow: [(resource: ResourceName, token: FencingToken?)] {
        guard list.count <= Self.longestFollowedList, list.count * 4 <= entries.count else { return [] }
        guard list.count(where: { entries[$0] == nil }) < count else { return [] }
        return list.map { ($0, entries[$0]?.entry.token) }
    }

    /// Whether only earlier waiters keep this one from being served: enough listed resources are free or offered, but
    /// not all of the list is open.
    func isHeldUp(offers: [PoolEntry]) -> Bool {
        let offered = valid(offers)
        return open.count < list.count && list.count { entries[$0] == nil || offered.contains($0) } >= count
    }

    /// The resources to queue for, when the candidates are too few. Holders are asked to yield only if that can
    /// complete the request, and only for as many resources as are missing.
    mutating func toQueueFor(offers: [PoolEntry], at now: LeaseClock.Instant) -> [ResourceName] {
        guard open.count >= count else { return [] }
        let offered = valid(offers)
        let yielding = undamaged.filter { offered.contains($0) && askedToYield[$0] == nil }
        let missing =
            count - candidates.count - askedToYield.values.count { $0.time.duration(to: now) < Self.yieldTimeout }
        if missing > 0, candidates.count + askedToYield.count + yielding.count >= count {
            // A holder of several resources yields all of them. To disturb few jobs, ask the smallest holder that is
            // enough alone, or else the largest ones first.
            let holders = yielding.groups { entries[$0]?.owner?.high ?? 0 }.sorted { $0.count > $1.count }
            let chosen = holders.last { $0.count >= missing } ?? holders.flatMap(\.self)
            for resource in chosen.prefix(missing) {
                askedToYield[resource] = entries[resource].map { ($0.entry.token, now) }
            }
        }
        return undamaged.filter { lockedWithoutEntry.contains($0) || askedToYield[$0] != nil }
    }

    /// The resources whose current holder has made one of these offers.
    private func valid(_ offers: [PoolEntry]) -> Set<ResourceName> {
        Set(offers.filter { entries[$0.resource]?.entry.token == $0.token }.map(\.resource))
    }
}
