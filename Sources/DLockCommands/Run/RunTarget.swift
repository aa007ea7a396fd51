import DistributedLocks

/// What a command runs under.
enum RunTarget: Sendable {
    /// The named lock and those of `--also`.
    case locks(LockGroup)
    /// The same with `--sequence`.
    case sequenced(SequencedRequest)
    /// Resources of `--one-of`.
    case pool(PoolLocks)
    /// The leases of `--lease`, which stay held.
    case leases([DetachedLease])

    init(_ request: Invocation, _ service: LockService) throws {
        // Not holdAtMost: the lock must not go to another holder before the command has ended, however late that is.
        let options = LockOptions(holdAtLeast: request.holdAtLeast, goesNext: request.goesNext)
        if !request.leases.isEmpty {
            self = .leases(request.leases.map { $0.lasting(request.ttl ?? $0.ttl) })
        } else if request.pool.isGiven {
            self = .pool(try request.pool.locks(request.name, service, options: options))
        } else {
            let names = [request.name] + request.also
            let group = try service.group(names, permits: request.permits, isShared: request.shared, options: options)
            let sequenced = try request.sequence.request(group, request.name, rerun: request.rerun)
            self = sequenced.map(Self.sequenced) ?? .locks(group)
        }
    }
}
