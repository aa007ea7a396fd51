/// A resource of a pool, and the two leases that hold it.
package struct HeldResource<Held: Sendable>: Sendable {
    package let name: String
    /// The lease of the resource's lock, which has the fencing token.
    package let lease: Held
    /// The lease of the entry under the pool's name.
    package let entry: Held

    /// Pairs the resources of each request with its entries, in their order.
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
    /// The resources among some leases.
    package static func all(in leases: LeaseGroup) -> [Self] { find(in: leases.leases) { $0.record.claim } }
}

extension HeldResource<DetachedLease> {
    /// The resources among some detached leases.
    package static func all(in leases: [DetachedLease]) -> [Self] { find(in: leases) { $0.claim } }
}
