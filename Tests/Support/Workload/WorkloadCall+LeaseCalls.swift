import DistributedLocks

// Bodies that call the methods of their own lease. Each call may be refused; what it does instead must be safe.
extension WorkloadCall {
    /// A body after which its call no longer relies on the leases. It may release, change or detach one of them.
    func lastBody(_ leases: [Lease], _ protection: Protection = .cancellation) async throws {
        try await body(leases, protection)
        guard draw(3) == 0 else { return }
        let lease = random.shuffled(leases)[0]
        // The body around a nested one goes on relying on the lease.
        if idEnds(in: "05"), kind != .nested { return await releaseFromAnotherTask(lease, of: leases, protection) }
        do {
            if let detached = try await callAnyMethod(of: lease) { noteDetached(detached) }
        } catch {
            await ignoreCancellation(Reliance(on: leases, by: self))
            throw error
        }
        guard lease.state(at: service.clock.now) != .released else { return }
        try await work(leases, protection)
    }

    /// The body is cancelled, and relies on all its locks while it stops.
    private func releaseFromAnotherTask(_ lease: Lease, of leases: [Lease], _ protection: Protection) async {
        let reliance = Reliance(on: leases, by: self)
        _ = await Task(executorPreference: workload.settings.executor) { await lease.release() }.value
        if protection == .cancellation, lease.state == .released, !Task.isCancelled {
            violate("a release from another task has not cancelled the body")
        }
        await ignoreCancellation(reliance)
    }

    /// A body of `withLease`. Its caller releases the detached lease.
    func borrowedBody(_ lease: Lease, ttl: Duration) async throws {
        try await body([lease])
        guard draw(3) == 0 else { return }
        let detached = try await callAnyMethod(of: lease)
        if lease.mode != .exclusive { violate("withLease has changed the mode of its lease") }
        if let detached, detached.ttl != ttl { violate("withLease ends the time to live of \(detached) early") }
        guard lease.state(at: service.clock.now) != .released else { return }
        try await work([lease])
    }

    /// What a call does with a lease that its body has detached.
    func finishWork(under lease: DetachedLease) async throws {
        // It may have expired by now: a leader campaigns again, and an outer body continues.
        guard kind != .election, kind != .nested else { return }
        if kind == .pool, lease.name.text != kind.names[0] {
            violate("\(lease.name) is detached without its entry, so a drain can run beside its holder")
        }
        try await service.withLease(lease) { try await self.body([$0]) }
        try await service.release(lease)
    }

    private func callAnyMethod(of lease: Lease) async throws -> DetachedLease? {
        do {
            switch draw(4) {
            case 0: await lease.release()
            case 1: try await lease.downgrade()
            case 2: _ = try await lease.tryUpgrade()
            default: return try await lease.detach(ttl: workload.settings.lease * (1 + draw(2)))
            }
        } catch LockError.invalid, LockError.unsupported {
            // Refused: the lease is as it was.
        }
        return nil
    }
}
