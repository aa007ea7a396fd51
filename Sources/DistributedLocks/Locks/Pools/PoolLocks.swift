/// One client's validated description of a resource pool: its name, the resources that this client can use, and how to
/// hold them. ``ResourcePool`` and the command line both acquire through this type.
///
/// A pool is built from plain locks, whose names ``PoolLayout`` gives. The initializer ensures that the resources are
/// distinct, and that each fits into a lock name and into a comma-separated label.
package struct PoolLocks: Sendable {
    /// The longest list. It is limited because a single status has to list all holders.
    package static let mostResources = 4_096

    let service: LockService
    let layout: PoolLayout
    let list: [ResourceName]
    /// The index of each resource in `list`.
    let listIndex: [ResourceName: Int]
    /// The caller's options with `goesNext` cleared, since that applies only to the lock of the resource.
    let options: LockOptions
    /// Whether the request goes ahead of ordinary waiters (`--next`).
    let goesNext: Bool
    let queueName: LockName
    var pick: ResourcePick
    /// Whether a served request waits until the store has removed its ticket, its claim in the pool's queue. Otherwise
    /// the ticket can outlast the resources and make a request that does not wait fail, so the caller has to close or
    /// drain the service after its work.
    var awaitsTicketRemoval = false

    var name: LockName { layout.name }
    /// The caller's own label, which is embedded in the labels of its ticket and entries.
    var label: String? {
        let holder = service.configuration.holder.storingHoldMark(limit: service.capabilities.maximumLabelLength)
        return options.label ?? holder.label
    }

    /// Validates the list and the options. Sends no request.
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
        listIndex = Dictionary(zip(list, list.indices), uniquingKeysWith: min)
        queueName = try layout.queue
    }

    func ticket(count: Int) -> PoolTicket { PoolTicket(count: count, list: list, label: label, goesNext: goesNext) }

    /// Whether the list fits into the label of a ticket, where later waiters read it. If not, they have to assume that
    /// this waiter wants every resource. A list of 170 bytes always fits in a folder, and one of 940 bytes on a server.
    package func publishesList(count: Int) -> Bool {
        ticket(count: count).hasRoomForList(limit: service.capabilities.maximumLabelLength)
    }

    /// The pool and the resource that a lock's name stands for; `nil` if it is not of the form `POOL:pool:RESOURCE`.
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
        }
        let longest = resources.max { $0.utf8.count < $1.utf8.count } ?? ""
        guard (try? PoolLayout(name: name).lock(of: ResourceName(longest.utf8))) != nil else {
            throw .invalid("the name of the pool is too long for the resource \"\(longest)\"; shorten it")
        }
    }
}
