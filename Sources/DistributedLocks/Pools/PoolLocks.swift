/// The locks of a pool for one list of resources; see ``PoolLayout``.
package struct PoolLocks: Sendable {
    /// One resource that is held.
    package struct Hold: Sendable {
        /// Its place in the list.
        let index: Int
        /// The lease of the resource's lock.
        let lease: Lease
        /// The lease of the entry under the pool's name.
        let entry: Lease

        /// Both leases. The entry is released first.
        package var leases: LeaseGroup { LeaseGroup(leases: [lease, entry]) }
    }

    /// The first waiter queues for each resource, so their number is bounded.
    static let mostResources = 4_096
    /// A first waiter that has crashed delays the others no longer than any other dead waiter.
    private static let longestQueueLease = Duration.seconds(15)

    let service: LockService
    let name: LockName
    let resources: [String]
    /// The lock of each resource.
    let locks: [DistributedLock]
    let queue: DistributedLock
    private let options: LockOptions

    /// Checks a pool.
    ///
    /// - Throws: ``LockError/invalid(_:)``.
    package init(_ service: LockService, _ name: LockName, resources: [String], options: LockOptions) throws(LockError)
    {
        try Self.check(resources, of: name)
        guard !options.reentrant else {
            throw .invalid("a pool is not re-entrant: pass the resource to the nested code instead")
        }
        (self.service, self.name, self.resources, self.options) = (service, name, resources, options)
        let layout = PoolLayout(name: name)
        locks = try resources.map { resource throws(LockError) in
            service.lock(try layout.lock(of: resource), options: options)
        }
        var ttl = min(options.ttl ?? service.configuration.ttl, Self.longestQueueLease)
        if case .expiring(let range) = service.keeper.capabilities.lifetime { ttl = max(ttl, range.lowerBound) }
        queue = service.lock(try layout.queue, options: LockOptions(ttl: ttl, label: options.label))
    }

    /// Refuses a list that no pool can have.
    ///
    /// - Throws: ``LockError/invalid(_:)``.
    package static func check(_ resources: [String], of name: LockName) throws(LockError) {
        guard (1...mostResources).contains(resources.count) else {
            throw .invalid("a pool has 1 to \(mostResources) resources")
        }
        var seen: Set<[UInt8]> = []
        for resource in resources {
            guard (1...PoolLayout.longestResource).contains(resource.utf8.count), resource.unseenSign == nil,
                !resource.unicodeScalars.contains(where: { $0 == "," || isControl($0) })
            else {
                throw .invalid(
                    """
                    \"\(excerpt(resource))\" cannot be a resource: a resource has 1 to \(PoolLayout.longestResource) \
                    bytes, no comma, no control character, and no leading or trailing whitespace
                    """
                )
            }
            guard seen.insert(Array(resource.utf8)).inserted else {
                throw .invalid("the resource \"\(resource)\" is listed twice; give each resource a name of its own")
            }
            guard (try? PoolLayout(name: name).lock(of: resource)) != nil else {
                throw .invalid("the name of the pool is too long for the resource \"\(resource)\"; shorten it")
            }
        }
    }

    /// The resource that the leases of a ``Hold`` stand for, and its own lease.
    package func resource(in leases: LeaseGroup) -> (name: String, lease: Lease)? {
        zip(resources, locks).lazy.compactMap { resource, lock in leases[lock.name].map { (resource, $0) } }.first
    }

    /// The claim that shows a held resource in the status of the pool.
    func entry(for index: Int, _ lease: Lease) -> DistributedLock {
        let label = options.label ?? service.configuration.holder.label
        var options = options
        options.label = PoolLayout.Entry(resource: resources[index], token: lease.storeToken, label: label)
            .text(limit: service.keeper.capabilities.maximumLabelLength)
        return service.readWriteLock(name, options: options).read
    }
}
