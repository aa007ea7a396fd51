import DistributedLocks

/// Checks the order of waiters that go next, amid all other calls.
extension WorkloadCall {
    var canCheckNext: Bool {
        guard timeout != .zero else { return false }
        if kind == .pool { return workload.capabilities.modes.contains(.shared) }
        return workload.capabilities.supportsNext && [.lock, .readWrite, .semaphore, .group].contains(kind)
    }

    /// Holds a lock while it queues three requests. Their tokens show the order in which they are served.
    func checkNext() async throws {
        let goNext = (0..<3).map { _ in draw(2) == 0 }
        // After an error the leases are dropped, which releases them.
        let holder = try await request(isBlocker: true, goesNext: false) {}
        let served = try await withThrowingTaskGroup(of: (index: Int, token: FencingToken).self) { group in
            for (index, goesNext) in goNext.enumerated() {
                let queued = Latch<Void>()
                group.addTask { [self] in
                    defer { queued.open(()) }
                    let held = try await request(isBlocker: false, goesNext: goesNext) { queued.open(()) }
                    try await command(held)
                    return (index, held.leases[0].fencingToken)
                }
                try await queued.value()
            }
            await holder.release()
            var turns: [(index: Int, token: FencingToken)] = []
            for try await turn in group { turns.append(turn) }
            return turns.sorted { $0.token < $1.token }.map(\.index)
        }

        let expected = goNext.indices.filter { goNext[$0] } + goNext.indices.filter { !goNext[$0] }
        // An outage can cost a place.
        guard workload.settings.isHealthy || workload.settings.keepsPlaces else { return }
        if served == expected {
            if served != served.sorted() { workload.record(.ended(kind, outcome: "went next")) }
            return
        }
        let text = "\(self): waiters that go next, \(goNext), were served in the order \(served)"
        workload.record(.misordered(text, names: kind.names, asked...workload.now()))
    }

    private func request(isBlocker: Bool, goesNext: Bool, onQueued: @escaping @Sendable () -> Void) async throws
        -> LeaseGroup
    {
        let options = LockOptions(goesNext: goesNext)
        let name = kind.names[0]
        let locks: [DistributedLock]
        switch kind {
        case .pool:
            let pool = try PoolLocks(service, LockName(name), resources: ["0"], options: options)
            return try await pool.acquire(service.waitLimit(timeout: timeout), onQueued: { _ in onQueued() })
        case _ where isBlocker: locks = [try service.lock(name)]
        case .readWrite where draw(2) == 0: locks = [try service.readWriteLock(name, options: options).read]
        case .semaphore: locks = [try service.semaphore(name, permits: 2, options: options).permit]
        default: locks = try kind.names.map { try service.lock($0, options: options) }
        }
        return try await LockGroup(locks).acquireForLater(timeout: timeout, onQueued: { _, _ in onQueued() })
    }
}
