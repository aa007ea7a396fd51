import DistributedLocks

/// What `dlock run` does when another client waits for its lock. `--yield-signal` sends the command a signal, and
/// leaves the decision to it. `--replaceable` ends the command.
///
/// The store reports a waiter to the lease (`onContention`). Waiters of a resource pool queue for the pool and not for
/// one resource, so they cause no such report. A holder therefore publishes an "offer" to give its resource up, and a
/// waiter then queues for that resource's lock.
///
/// Any waiter counts, also one that was there first. So if several replaceable runs wait, each starts in turn and is
/// ended for the next one, and a run with `--next --replaceable` is ended by the waiters that it has passed.
///
/// A command gets the signal of `--yield-signal` only once it has a handler. Where `/proc` does not show handlers, it
/// gets the signal after a second, which ends a command without a handler.
extension CommandRunner {
    /// How long others wait before `dlock` warns that the command has no handler for the signal.
    private static let handlerPatience = Duration.seconds(3)
    /// The longest pause between two polls for the waiters of a pool.
    private static let waiterInterval = Duration.seconds(30)

    /// Starts the task that reacts to waiters; `nil` without these options. The caller cancels the task when the
    /// command has ended.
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
                group.addTask { try await pollForPoolWaiters(leases, of: child, signal.number, opening: awaited) }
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

    /// Polls the pool's queue while the command has no handler, and opens `awaited` if it finds a waiter. Waiters of a
    /// pool ask only for resources that are offered, so no lease reports them before the offer.
    private func pollForPoolWaiters(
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

    /// Orders TERM once a waiter replaces this run, and KILL after `--kill-after`. With `--sequence`, only a waiter
    /// with an equal or higher number counts.
    private func makeWayForWaiter(_ leases: LeaseGroup, _ watch: LossWatch) async throws {
        let successors = request.sequence.number.map { SuccessorWatch(service: service, name: name, number: $0) }
        let lock = try await firstAwaited(of: leases, by: successors)
        if !request.quiet {
            let waiter = successors == nil ? "another client" : "an equal or higher --sequence"
            Console.error(
                "ending the command (--replaceable): \(waiter) waits for \"\(request.pool.isGiven ? name : lock)\""
            )
        }
        watch.add(.makeWay)
        guard let grace = invocation.limits.killAfter else { return }
        try await clock.sleep(for: grace)
        watch.add(.kill)
    }

    /// Returns a lock as soon as it has a waiter that replaces this run. Without `successors` any waiter does.
    private func firstAwaited(of leases: LeaseGroup, by successors: SuccessorWatch?) async throws -> LockName {
        try await withThrowingTaskGroup(of: LockName.self) { group in
            for lease in leases.leases {
                let awaited = Latch<Void>()
                lease.onContention { awaited.open(()) }
                group.addTask {
                    try await awaited.value()
                    try await successors?.wait(at: lease.name)
                    return lease.name
                }
            }
            HeldResource.all(in: leases).forEach(service.offer)
            defer { group.cancelAll() }
            return try await group.next() ?? name
        }
    }
}
