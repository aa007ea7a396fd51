import DistributedLocks

/// How a run under its locks ends, and its record.
extension CommandRunner {
    /// Runs the command, and releases the locks.
    func run(
        under leases: LeaseGroup,
        _ due: OnceMarker.DueRun?,
        _ recorder: HoldRecorder?
    ) async throws -> (end: ChildExit, cause: Cause) {
        let end: CommandEnd
        do {
            end = try await work(leases, due, recorder)
        } catch {
            await release(leases)
            // The only error after a launch.
            if let error = error as? OnceMarkError {
                warn(ofRecord: await recorder?.end(error.exitCode == DLockExit.lost ? .lost : .ended(code: 0)))
            } else if let error = error as? ChildLaunchError, request.sequence.number != nil {
                // Its number stays stored, so the history has to show what supersedes the others.
                warn(ofRecord: await recorder?.end(.ended(code: error.exitCode)))
            } else {
                warn(ofRecord: await recorder?.discard())
            }
            throw error
        }
        let states = leases.leases.map(\.state)
        let releases = await release(leases)
        var loss = reportLoss(of: leases, states, releases, wasOrdered: end.wasOrdered)
        if loss == nil, case .leases(let detached) = target { loss = await renew(detached) }
        // After the release, so that a loss during a slow write cannot fail the job.
        warn(ofRecord: await recorder?.end(loss.map(HoldRecord.Outcome.init) ?? .ended(code: end.exit.exitCode)))
        if releases.contains(.deferred) { _ = await signals.interrupting { await service.drain() } }
        guard loss == nil else { return (.exited(DLockExit.lost), .loss) }
        return (end.exit, end.exit.wasEndedAtTerminal ? .interrupted : .command)
    }

    /// `nil` without `--record`.
    func beginRecord(_ leases: LeaseGroup, _ asked: LeaseClock.Instant) async -> HoldRecorder? {
        guard request.record else { return nil }
        let recorder = HoldRecorder(leases, of: service, asked: asked)
        warn(ofRecord: await recorder.begin())
        return recorder
    }

    func warn(ofRecord error: (any Error)?) {
        if let error { Console.error("warning: the history of \"\(name)\" could not be written: \(error)") }
    }

    /// `states` are those at the end of the command.
    private func reportLoss(
        of leases: LeaseGroup,
        _ states: [LeaseState],
        _ releases: [Lease.ReleaseResult],
        wasOrdered: Bool
    ) -> LossReason? {
        for (index, lease) in leases.leases.enumerated() {
            if case .lost(let reason) = states[index] { return report(reason, of: lease) }
            if case .alreadyLost(let reason) = releases[index] { return report(reason, of: lease) }
        }
        guard wasOrdered else { return nil }
        // The command was ended in time: the leases still count, for a moment.
        let expiring = states.firstIndex { $0 != .held }.map { leases.leases[$0] }
        let isTooLong = expiring == nil && request.holdAtMost != nil
        return report(isTooLong ? .heldTooLong : .expired, of: expiring ?? leases[name] ?? leases.leases[0])
    }

    private func report(_ reason: LossReason, of lease: Lease) -> LossReason {
        let name = lease.name
        if reason == .heldTooLong, let limit = request.holdAtMost {
            Console.error("ended the command: it held \"\(name)\" for --hold-at-most (\(limit.shortText))")
        } else {
            Console.error(LockError.lost(name, reason).description + cause(of: reason, lease))
        }
        return reason
    }

    private func cause(of reason: LossReason, _ lease: Lease) -> String {
        switch reason {
        case .expired: lease.renewalFailure.map { ": \($0)" } ?? ""
        case .removed: lease.removalHint.map { "; \($0)" } ?? ""
        default: ""
        }
    }

    /// Restarts the time to live of the leases of `--lease`, and reports a loss.
    private func renew(_ leases: [DetachedLease]) async -> LossReason? {
        do {
            for failure in try await service.renewAfterWork(leases) {
                Console.error("a lease counts from its last renewal; the one after the command has failed: \(failure)")
            }
            return nil
        } catch {
            Console.error(error.description)
            return .ended
        }
    }
}
