import DistributedLocks

/// A detached lease as the commands print it. Such a lease comes from `dlock acquire`, and has no process: the user
/// passes its text to later commands.
///
/// A reserved resource of a pool has two leases: the lock of the resource, and an "entry" under the pool's name, which
/// shows the resource as taken. The two are printed as one, and have to be passed on together.
struct ShownLease {
    let lease: DetachedLease
    private(set) var resource: String?
    private(set) var entry: DetachedLease?

    var name: LockName { entry?.name ?? lease.name }
    var text: String { [lease, entry].compactMap(\.?.description).joined(separator: " ") }

    /// Pairs each resource's lease with its entry. Other leases are shown as they are.
    static func all(of leases: [DetachedLease]) -> [ShownLease] {
        let resources = HeldResource.all(in: leases)
        let entries = Set(resources.map(\.entry))
        let byLease = Dictionary(resources.map { ($0.lease, $0) }) { first, _ in first }
        return leases.filter { !entries.contains($0) }.map { lease in
            let held = byLease[lease]
            return ShownLease(lease: lease, resource: held?.name, entry: held?.entry)
        }
    }

    /// Warns of the lease of a resource without that of its entry.
    static func warnOfHalves(in leases: [DetachedLease]) {
        for shown in all(of: leases) where shown.entry == nil {
            guard let pool = PoolLocks.pool(of: shown.name) else { continue }
            let text = """
                warning: a reservation of resource \(pool.resource) of "\(pool.name)" has two words, and the second is \
                missing; pass the whole line that 'dlock acquire --one-of' printed
                """
            Console.error(printable(text))
        }
    }
}
