import DistributedLocks

/// The command, from its launch to its end.
extension CommandRunner {
    /// How a command has ended.
    struct CommandEnd {
        let exit: ChildExit
        /// Whether the command was ended because a lease or `--hold-at-most` ran out.
        let wasOrdered: Bool
        /// Whether the command was sent the signal of `--yield-signal`.
        let wasAskedToYield: Bool
        /// Whether the command was ended because of `--replaceable`.
        let wasReplaced: Bool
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
        // A lease may have been lost while the slot's mark was written.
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
                // From here on the command's guard releases the locks if this process dies, so the heir can go.
                requester.heir.dismiss()
                watch.inform(child)
                yielding = startYielding(leases, child, watch)
                // The result can be ignored, since the watch handles a lost lease.
                _ = leases.handOut()
            },
            mayContinue: { leases.state.isValid }
        )
        return CommandEnd(
            exit: exit,
            wasOrdered: watch.hasOrdered,
            wasAskedToYield: launched?.wasNotified == true,
            wasReplaced: watch.hasMadeWay
        )
    }

    private func beginTerm(_ leases: LeaseGroup) {
        guard let candidacy, let token = leases[name]?.fencingToken else { return }
        let hasStoodBy = candidacy.beginTerm(token)
        if hasStoodBy, !request.quiet { Console.error("now leading \"\(name)\" in term \(token)") }
    }

    private func ending(_ held: HeldLocks, _ watch: LossWatch) -> CommandEnding {
        let limit = invocation.limits.killAfter
        return CommandEnding(
            killAfter: limit,
            grace: LossPlan.grace,
            includesBackground: invocation.verb == .lead,
            deadlines: { watch.deadlines },
            lockReturn: held.lockReturn,
            // The mark identifies this command's processes. Under `--lease` the owner would not do: it is a part of the
            // lease, which the pipeline and its other steps have too.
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
            // A named slot has no period, and must not inherit that of an enclosing job.
            environment["DLOCK_PERIOD_START"] = period.map { ByteString(schedule.localText(of: $0.start)) }
            environment["DLOCK_PERIOD_END"] = period.map { ByteString(schedule.localText(of: $0.end)) }
        }
        // The command must not see the password of this store.
        let store = requester.choice.store
        if request.store == nil, store.hasWrittenPassword { environment["DLOCK_STORE"] = ByteString(store.url) }
        for variable in passwordVariables { environment[variable] = nil }
        return environment
    }
}
