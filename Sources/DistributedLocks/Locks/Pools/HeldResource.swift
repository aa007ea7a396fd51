/// A held resource of a pool, with the two leases that a holder needs for it.
///
/// The exclusive lock `POOL:pool:RESOURCE` keeps other jobs out. The *entry*, a shared claim on the pool's own name,
/// shows the resource as taken and makes a drain (an exclusive lock on that name) wait. An acquire returns a flat list
/// of both kinds of lease; `all(in:)` pairs them up again.
package struct HeldResource<Held: Sendable>: Sendable {
    package let name: String
    /// The lease of the resource's lock, which has the fencing token.
    package let lease: Held
    /// The lease of the entry under the pool's name.
    package let entry: Held

    /// Pairs each resource lock with the first unused entry of the same pool and request. The claims of one request
    /// have the same upper half of their owner IDs, and its resources and entries are in the same order. Other leases
    /// are skipped.
    private static func find(in leases: [Held], _ claim: @escaping (Held) -> LockClaim) -> [Self] {
        var entries = leases.filter { claim($0).mode == .shared }
        return leases.compactMap { lease in
            let own = claim(lease)
            for (index, entry) in entries.lazy.map(claim).enumerated()
            where own.mode == .exclusive && entry.owner.high == own.owner.high {
                guard let resource = PoolLayout(name: entry.name).resource(of: own.name) else { continue }
                return Self(name: resource.text, lease: lease, entry: entries.remove(at: index))
            }
            return nil
        }
    }
}

extension HeldResource<Lease> {
    /// The resources that these leases hold.
    package static func all(in leases: LeaseGroup) -> [Self] { find(in: leases.leases) { $0.record.claim } }
}

extension HeldResource<DetachedLease> {
    /// The resources that these detached leases hold.
    package static func all(in leases: [DetachedLease]) -> [Self] { find(in: leases) { $0.claim } }
}
