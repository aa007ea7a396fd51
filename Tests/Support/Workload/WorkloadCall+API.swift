import DistributedLocks
import ServiceLifecycle

// All calls acquire names in alphabetical order, so they cannot deadlock.
extension WorkloadCall {
    private var name: String { kind.names[0] }
    private var capabilities: StoreCapabilities { workload.capabilities }
    private var hasReaders: Bool { capabilities.modes.contains(.shared) }

    func perform() async throws {
        guard draw(6) > 0 else { return try await operate() }
        if idEnds(in: "26"), canCheckNext { return try await checkNext() }
        if isService { return try await serve() }
        switch kind {
        case .readWrite where hasReaders: try await readAndWrite()
        case .semaphore where capabilities.modes.contains(.permit):
            try await hold(service.semaphore(name, permits: 2, options: options).permit)
        case .group: try await holdGroup()
        case .nested: try await nest()
        case .pool where hasReaders: try await usePool()
        case .election: try await elect()
        case .once where idEnds(in: "07"): try await startNightlyJob()
        case .once where idEnds(in: "5") && draw(2) == 0: try await repeatPastNight()
        case .once: try await runOnce()
        case .sequence: try await deploy()
        case .history: try await recordWork()
        case .following: try await followOwnHold()
        case .detached where capabilities.detachesLeases: try await workInSteps()
        case .holdLimits:
            let term = workload.settings.lease
            try await hold(service.lock(name, options: LockOptions(holdAtLeast: term / 8, holdAtMost: term / 2)))
        case .lock, .readWrite, .semaphore, .pool, .detached: try await hold(service.lock(name, options: options))
        }
    }

    private func operate() async throws {
        let name = random.shuffled(kind.names)[0]
        switch draw(5) {
        case 0: await service.drain()
        case 1: _ = try await service.status(of: name)
        default:
            try await forcing(name == "gpu" ? kind.names : name.hasPrefix("gpu:pool:") ? [name, "gpu"] : [name]) {
                _ = try await service.forceRelease(name)
            }
        }
    }

    func hold(_ lock: DistributedLock) async throws {
        switch draw(5) {
        case 0: try await lock.withLockInCurrentTask(timeout: timeout) { try await lastBody([$0], .checkHeld) }
        case 1: try await lock.withLockIfAvailable { try await self.lastBody([$0]) }
        case 2:
            let lease = try await lock.acquire(timeout: timeout)
            if idEnds(in: "135") { lease.onContention {} }
            // After an error the lease is dropped, which releases it.
            try await body([lease], .unscoped)
            await lease.release()
        default: try await lock.withLock(timeout: timeout) { try await self.lastBody([$0]) }
        }
    }

    private func readAndWrite() async throws {
        let locks = try service.readWriteLock(name, options: options)
        let lock = draw(3) == 0 ? locks.write : locks.read
        guard capabilities.changesModes, draw(2) == 0 else { return try await hold(lock) }
        try await lock.withLock(timeout: timeout) { [self] lease in
            try await body([lease])
            if lease.mode == .exclusive { try await lease.downgrade() } else { _ = try await lease.tryUpgrade() }
            try await work([lease])
        }
    }

    private func holdGroup() async throws {
        let group = try service.lock(all: random.shuffled(kind.names), options: options)
        switch draw(5) {
        case 0: try await group.withLockInCurrentTask(timeout: timeout) { try await body($0.leases, .checkHeld) }
        case 1: try await command(group.acquireForLater(timeout: timeout))
        case 2: try await hold(group.locks[1])
        default: try await group.withLock(timeout: timeout) { try await self.lastBody($0.leases) }
        }
    }

    /// As `dlock run` does it: the leases are handed out after the launch.
    func command(_ held: LeaseGroup) async throws {
        // `PoolLocks.acquire` leaves the last check for a loss to its caller.
        if kind == .pool, let loss = held.lossError {
            await held.release()
            throw loss
        }
        starting(under: held.leases)
        _ = held.handOut()
        try await work(held.leases, .unscoped)
        await held.release()
    }

    private func elect() async throws {
        let election = try service.election(name)
        guard draw(4) > 0 else {
            for await _ in election.leaders {}
            let hasCause = Task.isCancelled || Task.isShuttingDownGracefully || workload.isClosing
            if !hasCause, workload.settings.isHealthy { violate("the leaders end without a cause") }
            return
        }
        try await election.lead { [self] leadership in
            if idEnds(in: "258"), !hasWorked { return try await resignFromAnotherTask(leadership) }
            try await lastBody([leadership.lease])
            if draw(4) == 0 { await leadership.resign() }
        }
    }

    /// The body is cancelled, and relies on its lock while it stops.
    private func resignFromAnotherTask(_ leadership: Leadership) async throws {
        try await body([leadership.lease])
        let reliance = Reliance(on: [leadership.lease], by: self)
        await Task(executorPreference: workload.settings.executor) { await leadership.resign() }.value
        if leadership.lease.state == .released, !Task.isCancelled {
            violate("a resignation has not cancelled the body")
        }
        await ignoreCancellation(reliance)
    }

    private func workInSteps() async throws {
        guard draw(4) > 0 else { return try await hold(service.readWriteLock(name).read) }
        let group = try service.lock(all: kind.names.prefix(1 + Int(draw(2))))
        let leases = try await group.acquire(timeout: timeout).detach(ttl: workload.settings.lease * (1 + draw(2)))
        workload.noteDetached(leases)
        try await service.withLeases(leases) { [self] outer in
            starting(under: outer.leases)
            async let other: Void = step(under: leases[0])
            if draw(2) == 0 { try await other }
            try await work(outer.leases)
        }
        if draw(2) == 0 { try await service.withLeases(leases) { try await self.body($0.leases) } }
        for lease in leases { try await service.release(lease) }
    }

    /// What another task does with a lease that a body has borrowed.
    private func step(under lease: DetachedLease) async throws {
        switch draw(8) {
        case 0: try await service.renew(lease)
        case 1: try await forcing([name]) { try await service.release(lease) }
        // A detach that fails releases the lock.
        case 2: try await forcing([name]) { _ = try await service.attach(lease).detach() }
        default: try await service.withLease(lease) { try await self.borrowedBody($0, ttl: lease.ttl) }
        }
    }
}
