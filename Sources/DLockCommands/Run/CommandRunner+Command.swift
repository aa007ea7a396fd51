import DistributedLocks

/// Launches the command of `dlock run` or `dlock lead` under its locks, and supervises it to its end.
///
/// The command does not start under a lost lease. While it runs, a ``LossWatch`` orders TERM and KILL if a lease runs
/// out. A separate process, the guard, ends the command if this process dies, or is stopped past those deadlines.
extension CommandRunner {
    /// How a command has ended.
    struct CommandEnd {
        let exit: ChildExit
        /// Whether the command was ended because a lease or `--hold-at-most` ran out.
        let wasOrdered: Bool
        /// Whether the command was sent the signal of `--yield-signal`, which tells it that another client waits.
        let wasAskedToYield: Bool
        /// Whether the command was ended to make way for a waiter (`--replaceable`).
        let wasReplaced: Bool
        /// Whether `dlock` was asked to end while the command ran.
        let wasAskedToEnd: Bool
        /// The states of the leases at the end of a command that runs once, and whose end has yet to be recorded.
        let statesBeforeMark: [LeaseState]?

        /// Whether such a command has ended by itself, and under valid leases.
        var wasProtected: Bool { !wasOrdered && statesBeforeMark?.allSatisfy(\.isValid) == true }
    }

    /// Runs the command until it ends, or is ended because a lease is lost.
    func supervise(_ held: HeldLocks, period: JobPeriod?) async throws -> CommandEnd {
        let leases = held.leases
        let watch = held.makeWatch()
        let supervisor = ChildSupervisor(
            command: invocation.commandBytes,
            environment: environment(held, period: period),
            signals: signals,
            ending: ending(held, watch),
            clock: service.clock
        )
        // A lease may have been lost while the start of a run-once job was recorded in the store.
        if let loss = leases.lossError { throw loss }
        beginTerm(leases)
        defer { candidacy?.endTerm() }
        let watching = Task { await watch.run() }
        defer { watching.cancel() }
        var yielding: Task<Void, any Error>?
        defer { yielding?.cancel() }
        var launched: ChildProcess?
        let exit = try await supervisor.run(
            orders: watch.orders,
            onLaunch: { child in
                launched = child
                // From here on the guard releases the locks if this process dies. The heir, a process that has had that
                // job so far, can go.
                requester.heir.dismiss()
                watch.inform(child)
                yielding = startYielding(leases, child, watch)
                // Declare that work has begun. A loss that this returns can be ignored, since the watch handles it.
                _ = leases.handOut()
            },
            mayContinue: { leases.state.isValid }
        )
        return CommandEnd(
            exit: exit,
            wasOrdered: watch.hasOrdered,
            wasAskedToYield: launched?.wasNotified == true,
            wasReplaced: watch.hasMadeWay,
            wasAskedToEnd: signals.hasBeenAskedToEnd,
            statesBeforeMark: marker == nil ? nil : leases.leases.map(\.state)
        )
    }

    /// For `dlock lead`: reports the start of a term of leadership to systemd, and after a standby to the user.
    private func beginTerm(_ leases: LeaseGroup) {
        guard let candidacy, let token = leases[name]?.fencingToken else { return }
        let hasStoodBy = candidacy.beginTerm(token)
        if hasStoodBy, !request.quiet { Console.error("now leading \"\(name)\" in term \(token)") }
    }

    /// How the supervisor and the guard are to end the command. The closure warns of processes that outlive it.
    private func ending(_ held: HeldLocks, _ watch: LossWatch) -> CommandEnding {
        let limit = invocation.limits.killAfter
        return CommandEnding(
            killAfter: limit,
            grace: LossPlan.grace,
            includesBackground: invocation.verb == .lead,
            deadlines: { watch.deadlines },
            lockReturn: held.lockReturn,
            // The mark is a text in the environment that identifies this command's processes: normally the lease's
            // owner ID. Under `--lease` all steps of a pipeline share that ID, so each step has its own random one.
            mark: held.isBorrowed ? step.description : held.main?.owner.description
        ) { [quiet = request.quiet] in
            guard !quiet else { return }
            let end = limit.map { ", or is killed \($0.shortText) after the command" } ?? ""
            Console.error(
                "the command was ended, but part of its process group still runs; the lock lasts until it ends\(end)"
            )
        }
    }

    private func environment(_ held: HeldLocks, period: JobPeriod?) -> ChildEnvironment {
        var environment = ChildEnvironment.inherited
        held.setVariables(in: &environment)
        if held.isBorrowed { environment["DLOCK_STEP"] = ByteString(step.description) }
        if let schedule = marker?.schedule {
            // A job that runs once for a name (`--slot`) has no period, and must not inherit that of an enclosing job.
            environment["DLOCK_PERIOD_START"] = period.map { ByteString(schedule.localText(of: $0.start)) }
            environment["DLOCK_PERIOD_END"] = period.map { ByteString(schedule.localText(of: $0.end)) }
            environment["DLOCK_PERIOD_START_SECONDS"] = period.map { ByteString("\($0.start.wholeSeconds)") }
            environment["DLOCK_PERIOD_END_SECONDS"] = period.map { ByteString("\($0.end.wholeSeconds)") }
        }
        // The command must not see the password of this store.
        let store = requester.choice.store
        if request.store == nil, store.hasWrittenPassword { environment["DLOCK_STORE"] = ByteString(store.url) }
        for variable in passwordVariables { environment[variable] = nil }
        return environment
    }
}
