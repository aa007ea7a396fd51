/// The locks of a pool for one list of resources; see ``PoolLayout``.
package struct PoolLocks: Sendable {
    /// One status lists all holders, so their number is bounded.
    package static let mostResources = 4_096

    let service: LockService
    let layout: PoolLayout
    let list: [ResourceName]
    /// The place of each resource in the list.
    let places: [ResourceName: Int]
    /// Without ``goesNext``, which is only for the lock of the resource.
    let options: LockOptions
    let goesNext: Bool
    let queueName: LockName
    var pick: ResourcePick
    /// Whether a served request waits until the store has removed its ticket. Otherwise the ticket can outlast the
    /// resources and make a try fail, so the caller has to close or drain the service after its work.
    var awaitsLeaving = false

    var name: LockName { layout.name }
    var label: String? {
        let holder = service.configuration.holder.storingHoldMark(limit: service.capabilities.maximumLabelLength)
        return options.label ?? holder.label
    }

    /// Checks a pool.
    ///
    /// - Throws: ``LockError/invalid(_:)``.
    package init(
        _ service: LockService,
        _ name: LockName,
        resources: [String],
        pick: ResourcePick = .first,
        options: LockOptions
    ) throws(LockError) {
        try Self.check(resources, of: name)
        guard !options.reentrant else {
            throw .invalid("a pool is not re-entrant: pass the resource to the nested code instead")
        }
        if options.goesNext, resources.count > 1 {
            throw .invalid("a request that goes next (--next) names exactly one resource of the pool")
        }
        var ordinary = options
        ordinary.goesNext = false
        self.service = service
        self.pick = pick
        self.options = ordinary
        goesNext = options.goesNext
        layout = PoolLayout(name: name)
        list = resources.map { ResourceName($0.utf8) }
        places = Dictionary(zip(list, list.indices), uniquingKeysWith: min)
        queueName = try layout.queue
    }

    func ticket(count: Int) -> PoolTicket { PoolTicket(count: count, list: list, label: label, goesNext: goesNext) }

    /// Whether later waiters can see the list. If not, they have to assume that it has every resource.
    package func publishesList(count: Int) -> Bool {
        ticket(count: count).hasRoomForList(limit: service.capabilities.maximumLabelLength)
    }

    /// The name of the pool, if a lock has the name of one of its resources.
    package static func pool(of lock: LockName) -> (name: LockName, resource: String)? {
        PoolLayout(ofPart: lock).flatMap { layout in layout.resource(of: lock).map { (layout.name, $0.text) } }
    }

    /// Refuses a count that a list of this size can never satisfy.
    package static func check(count: Int, of size: Int) throws(LockError) {
        guard count < 1 || count > size else { return }
        throw .invalid("the count must be between 1 and \(size), the number of resources; it is \(count)")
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
            guard (1...ResourceName.maximumLength).contains(resource.utf8.count), resource.unseenSign == nil,
                !resource.unicodeScalars.contains(where: { $0 == "," || isControl($0) })
            else {
                throw .invalid(
                    """
                    \"\(excerpt(resource))\" cannot be a resource: a resource has 1 to \(ResourceName.maximumLength) \
                    bytes, no comma, no control character, and no leading or trailing whitespace
                    """
                )
            }
            guard seen.insert(Array(resource.utf8)).inserted else {
                throw .invalid("the resource \"\(resource)\" is listed twice; give each resource a name of its own")
            }
            guard (try? PoolLayout(name: name).lock(of: ResourceName(resource.utf8))) != nil else {
                throw .invalid("the name of the pool is too long for the resource \"\(resource)\"; shorten it")
            }
        }
    }
}
