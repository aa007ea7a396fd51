import DistributedLocks

extension WorkloadCall {
    /// How work learns of a loss.
    enum Protection {
        /// A body in a task of its own.
        case cancellation
        /// A body in the caller's task.
        case checkHeld
        /// No body: the caller releases the lease, and closing the service does so at once.
        case unscoped
    }

    /// The first statement of a body or a command.
    func starting(under leases: [Lease]) {
        noteWork()
        guard workload.settings.executor != nil, let lost = firstLost(of: leases) else { return }
        violate("a body starts although \(lost.name) is lost")
    }

    func body(_ leases: [Lease], _ protection: Protection = .cancellation) async throws {
        starting(under: leases)
        try await work(leases, protection)
    }

    /// Relies on the leases for a while, sometimes through several renewals, and sometimes beyond its cancellation.
    func work(_ leases: [Lease], _ protection: Protection = .cancellation) async throws {
        let reliance = Reliance(on: leases, by: self)
        let end = clock.now.advanced(by: workTime())
        do {
            while true {
                // Before the check: a lease that is valid then was valid at this time.
                let time = workload.now()
                try await check(leases, protection)
                reliance.report(until: time)
                guard clock.now < end else { break }
                try await clock.sleep(until: nextCheck(before: end))
            }
        } catch  where protection != .unscoped && !(error is BodyFailure) && draw(2) == 0 {
            await ignoreCancellation(reliance)
            throw error
        }
        if draw(16) == 0 { throw BodyFailure() }
    }

    /// A step that cannot be cancelled, such as a rollback. Only a loss in the store may take the locks from it.
    func ignoreCancellation(_ reliance: Reliance) async {
        noteSlowEnd()
        let end = clock.now.advanced(by: workTime())
        while true {
            let time = workload.now()
            guard reliance.isKept else { return }
            reliance.report(until: time)
            guard clock.now < end else { return }
            let next = nextCheck(before: end)
            await Task(executorPreference: workload.settings.executor) { [clock] in
                _ = try? await clock.sleep(until: next)
            }.value
        }
    }

    private var clock: LeaseClock { service.clock }

    private func workTime() -> Duration {
        let term = workload.settings.lease
        return random.jitter(upTo: draw(8) == 0 ? term * 2 : term / 8)
    }

    private func nextCheck(before end: LeaseClock.Instant) -> LeaseClock.Instant {
        min(end, clock.now.advanced(by: workload.settings.lease / 8))
    }

    private func check(_ leases: [Lease], _ protection: Protection) async throws {
        guard protection == .cancellation else {
            for lease in leases { try lease.checkHeld() }
            return
        }
        try Task.checkCancellation()
        guard let lost = firstLost(of: leases) else { return }
        // In steps: one pause of the process must not use up the time.
        for _ in 0..<10 { try await clock.sleep(for: workload.settings.cancellationDelay / 10) }
        violate("\(lost.name) is lost, and its body is not cancelled")
        throw BodyFailure()
    }

    /// Does not read `Lease.state`, which would do the work of a missing timer.
    private func firstLost(of leases: [Lease]) -> Lease? {
        leases.first { $0.state(at: clock.now).lossReason != nil }
    }

    /// Runs a release that may hit running bodies. Without an answer it may take effect at any later time.
    func forcing(_ names: [String], _ release: () async throws -> Void) async throws {
        let (id, start) = (workload.nextID(), workload.now())
        workload.record(.forced(id: id, names: names, start ... .max))
        try await release()
        workload.record(.forced(id: id, names: names, start...workload.now()))
    }
}
