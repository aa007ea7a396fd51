import DistributedLocks

/// The ways to hold a name, for scenarios that all of them have to pass.
enum LockKind: String, CaseIterable, Sendable {
    case exclusive, readers, permits, pool, nextInPool, group, election, detached

    typealias Body = @Sendable (Lease) async throws -> Void

    var name: String { rawValue }

    /// The name whose queue decides the order.
    var queueName: String { self == .nextInPool ? "\(name):pool:0" : name }

    /// The names of a group.
    var names: [String] { [name, "\(name)-2"] }

    /// Runs a body under a lock of this kind.
    ///
    /// - Parameters:
    ///   - service: The client.
    ///   - number: Even numbers are readers, and odd ones writers.
    ///   - capacity: The number of permits or resources.
    ///   - ttl: The lease.
    ///   - body: Gets the lease of ``name``, or of the resource.
    /// - Throws: The errors of the lock and of the body.
    func hold(on service: LockService, number: Int, capacity: Int, ttl: Duration, _ body: @escaping Body) async throws {
        let options = LockOptions(ttl: ttl)
        switch self {
        case .exclusive:
            try await service.lock(name, options: options).withLock { try await body($0) }
        case .readers:
            let sides = try service.readWriteLock(name, options: options)
            let lock = number.isMultiple(of: 2) ? sides.read : sides.write
            try await lock.withLock { try await body($0) }
        case .permits:
            try await service.semaphore(name, permits: capacity, options: options).withPermit { try await body($0) }
        case .pool:
            try await service.pool(name, of: 0..<capacity, options: options).withResource { try await body($1) }
        case .nextInPool:
            let urgent = LockOptions(ttl: ttl, goesNext: true)
            try await service.pool(name, of: 0..<1, options: urgent).withResource { try await body($1) }
        case .group:
            try await service.lock(all: names, options: options).withLock { try await body($0.leases[0]) }
        case .election:
            try await service.election(name, ttl: ttl).lead { try await body($0.lease) }
        case .detached:
            let lease = try await service.lock(name, options: options).acquire().detach()
            try await service.withLease(lease) { try await body($0) }
            try await service.release(lease)
        }
    }
}
