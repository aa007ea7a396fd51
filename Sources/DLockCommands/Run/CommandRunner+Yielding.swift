import DistributedLocks

/// `--yield-signal` and `--replaceable`: what happens to the command when another client waits.
extension CommandRunner {
    /// Returns `nil` without these options. The caller cancels the task when the command has ended.
    func startYielding(_ leases: LeaseGroup, _ child: ChildProcess, _ watch: LossWatch) -> Task<Void, any Error>? {
        if request.isReplaceable { return Task { try await makeWayForWaiter(leases, watch) } }
        guard let signal = request.yieldSignal?.number else { return nil }
        for lease in leases.leases { lease.onContention { [weak watch] in watch?.add(.notify(signal)) } }
        return Task { try await offer(leases, of: child, signal) }
    }

    /// Offers the resources to the waiters of their pool, once the command can be asked to yield.
    private func offer(_ leases: LeaseGroup, of child: ChildProcess, _ signal: Int32) async throws {
        let resources = HeldResource.all(in: leases)
        guard !resources.isEmpty else { return }
        while child.handles(signal) == false { try await clock.sleep(for: .milliseconds(250)) }
        resources.forEach(service.offer)
    }

    private func makeWayForWaiter(_ leases: LeaseGroup, _ watch: LossWatch) async throws {
        let awaited = Latch<LockName>()
        for lease in leases.leases { lease.onContention { [name = lease.name] in awaited.open(name) } }
        HeldResource.all(in: leases).forEach(service.offer)
        let lock = try await awaited.value()

        if !request.quiet {
            Console.error(
                "ending the command (--replaceable): another client waits for \"\(request.pool.isGiven ? name : lock)\""
            )
        }
        watch.add(.makeWay)
        guard let grace = request.killAfter else { return }
        try await clock.sleep(for: grace)
        watch.add(.kill)
    }
}
