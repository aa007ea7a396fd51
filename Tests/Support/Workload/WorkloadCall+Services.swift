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
        let election = try service.election(kind.names[0])
        guard draw(3) > 0 else {
            return LeaderService(eachTermOf: election) { [self] leadership in
                TermService { try await self.lead(leadership) }
            }
        }
        return LeaderService(election, cancelsBodyOnShutdown: draw(2) == 0) { [self] in try await lead($0) }
    }

    private func lead(_ leadership: Leadership) async throws {
        try await body([leadership.lease])
        if draw(4) == 0 { await leadership.resign() }
    }

    /// On a lock of its own: its periods would displace the named slots of the other jobs.
    private func makeJob() throws -> PeriodicJobService {
        let guarantee: OnceGuarantee = draw(3) == 0 ? .atLeastOnce : .atMostOnce
        guard draw(2) == 0 else { return try makeNightlyJob(guarantee) }
        let lock = try service.lock(kind.names[1], options: options)
        return try PeriodicJobService(lock, per: workload.settings.lease, guarantee: guarantee) {
            [self] lease, period in
            try await body([lease])
            if guarantee == .atMostOnce { try await reportRun(of: lock, under: lease, for: period) }
        }
    }

    /// A job at 00:00 is due on any clock. One at 23:59 comes due, and outlives its day, on a clock near midnight.
    private func makeNightlyJob(_ guarantee: OnceGuarantee) throws -> PeriodicJobService {
        let lock = try service.lock(kind.names[2], options: options)
        let time = draw(3) == 0 ? TimeOfDay(hour: 0) : TimeOfDay(hour: 23, minute: 59)
        let delay = Duration.seconds(time.hour * 3_600 + time.minute * 60)
        let job = try PeriodicJobService(lock, each: .day, at: time, guarantee: guarantee) { [self] lease, period in
            try await body([lease])
            if guarantee == .atMostOnce { try await reportRun(of: lock, under: lease, for: period, dueAfter: delay) }
        }
        return draw(3) == 0 ? try job.starting(within: .seconds(20)) : job
    }

    /// The same job, started as by cron. Shortly before midnight it waits for the next day.
    func startNightlyJob() async throws {
        let lock = try service.lock(kind.names[2], options: options)
        try await lock.once(each: .day, timeout: timeout) { [self] lease, period in
            try await body([lease])
            try await reportRun(of: lock, under: lease, for: period)
        }
    }

    /// The last run is this one if the lock is still held afterwards. Its mark has the period that the body was told,
    /// and it has not begun before it was due.
    private func reportRun(
        of lock: DistributedLock,
        under lease: Lease,
        for period: JobPeriod,
        dueAfter delay: Duration = .zero
    ) async throws {
        guard let run = try await lock.lastRun() else { return }
        let holders = try await service.status(of: lock.name).holders
        guard holders.contains(where: { $0.owner == lease.owner }) else { return }
        let isTold = run.slot == .period(period.start)
        if !isTold, workload.settings.isHealthy { violate("a job was told \(period), and has marked \(run.slot)") }
        let wasDue = run.began.age(of: period.start).map { $0 >= delay } ?? false
        if isTold, !wasDue { violate("the job of \(period) has begun early, at \(run.began)") }
        workload.record(.ran(slot: "\(run.slot) of \(lock.name)", asked...workload.now()))
    }
}

/// The service of one term of a leader.
private struct TermService: Service {
    let work: @Sendable () async throws -> Void

    func run() async throws { try await work() }
}
