import DistributedLocks
import Synchronization

extension WorkloadCall {
    func usePool() async throws {
        let list = Array(random.shuffled(["0", "1", "2"]).prefix(1 + Int(draw(3))))
        let count = draw(3) == 0 ? 1 + Int(draw(UInt64(list.count))) : 1
        var options = self.options
        if list.count > 1 { options.goesNext = false }
        let pool = try service.pool("gpu", of: list, options: options).picking(draw(2) == 0 ? .first : .random)
        switch draw(12) {
        case 0, 1: try await hold(service.lock("gpu"))
        case 2: try await pool.withResourceInCurrentTask(timeout: timeout) { try await lastBody([$1], .checkHeld) }
        case 3 where workload.capabilities.detachesLeases:
            let leases = try await pool.reserve(count: count, ttl: workload.settings.lease, timeout: timeout).leases
            workload.noteDetached(leases)
            try await service.withLeases(leases) { try await self.body($0.leases) }
            for lease in leases { try await service.release(lease) }
        case 4, 5:
            try await pool.withResources(count: count, timeout: timeout) { [self] resources, held in
                if resources.count != count || resources != list.filter(resources.contains) {
                    violate("\(resources) are not \(count) of \(list)")
                }
                if draw(2) == 0 { for lease in held.leases { lease.onContention {} } }
                try await lastBody(held.leases)
            }
        default: try await command(acquire(count, of: list))
        }
    }

    /// Reports what the check of the order needs.
    private func acquire(_ count: Int, of list: [String]) async throws -> LeaseGroup {
        let queued = Mutex<Int64?>(nil)
        let held = try await PoolLocks(service, LockName("gpu"), resources: list, options: LockOptions()).acquire(
            count: count,
            service.waitLimit(timeout: timeout),
            onQueued: { [workload] _ in queued.withLock { $0 = $0 ?? workload.now() } }
        )
        // An outage can cost a place, and a request that does not wait has none.
        guard workload.settings.isHealthy, timeout != .zero else { return held }
        let resources = HeldResource.all(in: held)
        let turn = WorkloadEvent.PoolTurn(
            list: list,
            got: resources.map(\.name),
            time: asked...workload.now(),
            queued: queued.withLock { $0 },
            entry: resources[0].entry.fencingToken.rawValue
        )
        workload.record(.served(turn))
        return held
    }
}
