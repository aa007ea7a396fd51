import DistributedLocks

/// A detached lease as the commands print it. The two leases of a reserved resource count as one.
struct ShownLease {
    let lease: DetachedLease
    private(set) var resource: String?
    private(set) var entry: DetachedLease?

    var name: LockName { entry?.name ?? lease.name }
    var text: String { [lease, entry].compactMap(\.?.description).joined(separator: " ") }

    static func all(of leases: [DetachedLease]) -> [ShownLease] {
        let resources = HeldResource.all(in: leases)
        let entries = Set(resources.map(\.entry))
        return leases.filter { !entries.contains($0) }.map { lease in
            let held = resources.first { $0.lease == lease }
            return ShownLease(lease: lease, resource: held?.name, entry: held?.entry)
        }
    }
}
