import DistributedLocks

/// `--yield-signal` and `--replaceable`: what happens to the command when another client waits.
extension CommandRunner {
    /// How long others wait for a command without a handler before a warning.
    private static let handlerPatience = Duration.seconds(3)
    /// The longest pause between two looks for the waiters of a pool.
    private static let waiterInterval = Duration.seconds(30)

    /// Returns `nil` without these options. The caller cancels the task when the command has ended.
    func startYielding(_ leases: LeaseGroup, _ child: ChildProcess, _ watch: LossWatch) -> Task<Void, any Error>? {
        if invocation.isReplaceable { return Task { try await makeWayForWaiter(leases, watch) } }
        guard let signal = invocation.yieldSignal else { return nil }
        let awaited = Latch<Void>()
        for lease in leases.leases {
            lease.onContention { [weak watch] in
                watch?.add(.notify(signal.number))
                awaited.open(())
            }
        }
        if request.quiet { return Task { try await offer(leases, of: child, signal.number) } }
        return Task {
            try await withThrowingDiscardingTaskGroup { group in
                group.addTask { try await offer(leases, of: child, signal.number) }
                group.addTask { try await lookForPoolWaiters(leases, of: child, signal.number, opening: awaited) }
                try await awaited.value()
                try await clock.sleep(for: Self.handlerPatience)
                if child.disregards(signal.number), !watch.hasOrdered { warn(ofUnhandled: signal) }
            }
        }
    }

    private func warn(ofUnhandled signal: SignalArgument) {
        Console.error(
            """
            warning: others wait, but the command does not handle \(signal) (--yield-signal); \
            only its first process gets the signal, so in a script or with -c, start the program with exec
            """
        )
    }

    /// The waiters of a pool ask only for resources that are offered, so no lease reports them before that.
    private func lookForPoolWaiters(
        _ leases: LeaseGroup,
        of child: ChildProcess,
        _ signal: Int32,
        opening awaited: Latch<Void>
    ) async throws {
        guard let pool = HeldResource.all(in: leases).first?.entry.name else { return }
        var pause = Self.handlerPatience
        try await clock.sleep(for: pause)
        while child.handles(signal) == false {
            let waiters = await service.statusForMessage(of: pool)?.waiters ?? []
            guard waiters.isEmpty else { return awaited.open(()) }
            try await clock.sleep(for: pause)
            pause = min(pause * 2, Self.waiterInterval)
        }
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
        guard let grace = invocation.limits.killAfter else { return }
        try await clock.sleep(for: grace)
        watch.add(.kill)
    }
}
