import DistributedLocks

extension WorkloadCall {
    /// How a body learns of a loss.
    enum Protection {
        case cancellation
        case checkHeld
    }

    /// The first statement of a body or a command.
    func starting(under leases: [Lease]) {
        guard workload.settings.executor != nil, let lost = firstLost(of: leases) else { return }
        violate("a body starts although \(lost.name) is lost")
    }

    func body(_ leases: [Lease], _ protection: Protection = .cancellation) async throws {
        starting(under: leases)
        try await work(leases, protection)
    }

    /// Relies on the leases for a while, sometimes through several renewals.
    func work(_ leases: [Lease], _ protection: Protection = .cancellation) async throws {
        let (clock, term, start) = (service.clock, workload.settings.lease, workload.now())
        let end = clock.now.advanced(by: random.jitter(upTo: draw(8) == 0 ? term * 2 : term / 8))
        var claims = leases.map { (name: $0.name.text, mode: $0.mode, owner: $0.owner) }
        // The holder of a resource also excludes a drain of its pool.
        if kind == .pool, claims[0].name != kind.names[0] { claims.append((kind.names[0], .shared, claims[0].owner)) }
        let ids = claims.map { _ in workload.nextID() }
        while true {
            // Before the check: a lease that is valid then was valid at this time.
            let time = start...workload.now()
            try await check(leases, protection)
            for (id, (name, mode, owner)) in zip(ids, claims) {
                workload.record(
                    .held(id: id, .init(name, mode: mode.word, owner: "\(owner)", asked: asked, time: time))
                )
            }
            guard clock.now < end else { break }
            try await clock.sleep(until: min(end, clock.now.advanced(by: term / 8)))
        }
        if draw(16) == 0 { throw BodyFailure() }
    }

    private func check(_ leases: [Lease], _ protection: Protection) async throws {
        guard protection == .cancellation else {
            for lease in leases { try lease.checkHeld() }
            return
        }
        try Task.checkCancellation()
        guard let lost = firstLost(of: leases) else { return }
        // In steps: one pause of the process must not use up the time.
        for _ in 0..<10 { try await service.clock.sleep(for: workload.settings.cancellationDelay / 10) }
        violate("\(lost.name) is lost, and its body is not cancelled")
        throw BodyFailure()
    }

    /// Does not read `Lease.state`, which would do the work of a missing timer.
    private func firstLost(of leases: [Lease]) -> Lease? {
        leases.first { $0.state(at: service.clock.now).lossReason != nil }
    }

    /// Runs a release that may hit running bodies. Without an answer it may take effect at any later time.
    func forcing(_ names: [String], _ release: () async throws -> Void) async throws {
        let (id, start) = (workload.nextID(), workload.now())
        workload.record(.forced(id: id, names: names, start ... .max))
        try await release()
        workload.record(.forced(id: id, names: names, start...workload.now()))
    }
}
