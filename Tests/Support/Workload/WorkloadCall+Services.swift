import DistributedLocks
import ServiceLifecycle

extension WorkloadCall {
    /// Every fifth election and every fifth job is a service.
    var isService: Bool { [.election, .once].contains(kind) && idEnds(in: "49") }

    /// Runs a service for up to three leases.
    func serve() async throws {
        let served: any Service = kind == .election ? try makeLeader() : try makeJob()
        let lifetime = random.jitter(upTo: workload.settings.lease * 3)
        let timer = Task(executorPreference: workload.settings.executor) { [self] in
            try await service.clock.sleep(for: lifetime)
            shutDown()
        }
        defer { timer.cancel() }
        if workload.isClosing { shutDown() }
        do {
            try await served.run()
        } catch LockError.denied where !workload.settings.isHealthy {
            return
        } catch {
            return violate("a service has thrown \(error)")
        }
        if !Task.isCancelled, !Task.isShuttingDownGracefully { violate("a service has ended by itself") }
    }

    private func makeLeader() throws -> LeaderService {
        try LeaderService(service.election(kind.names[0]), cancelsBodyOnShutdown: draw(2) == 0) { [self] leadership in
            try await body([leadership.lease])
            if draw(4) == 0 { await leadership.resign() }
        }
    }

    /// On a lock of its own: its periods would displace the named slots of the other jobs.
    private func makeJob() throws -> PeriodicJobService {
        let lock = try service.lock(kind.names[1], options: options)
        let guarantee: OnceGuarantee = draw(3) == 0 ? .atLeastOnce : .atMostOnce
        return try PeriodicJobService(lock, per: workload.settings.lease, guarantee: guarantee) {
            [self] lease, period in
            try await body([lease])
            if guarantee == .atMostOnce { try await reportRun(of: lock, under: lease, for: period) }
        }
    }

    /// The last run is this one if the lock is still held afterwards. Its mark has the period that the body was told.
    private func reportRun(of lock: DistributedLock, under lease: Lease, for period: JobPeriod) async throws {
        guard let run = try await lock.lastRun() else { return }
        let holders = try await service.status(of: lock.name).holders
        guard holders.contains(where: { $0.owner == lease.owner }) else { return }
        let isTold = run.slot == .period(period.start)
        if !isTold, workload.settings.isHealthy { violate("a job was told \(period), and has marked \(run.slot)") }
        workload.record(.ran(slot: "\(run.slot)", asked...workload.now()))
    }
}
