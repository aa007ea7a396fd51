import DistributedLocks

extension HeldLocks {
    /// What the release after the work has shown.
    struct End {
        /// Why the work was not protected to its end, or was ended.
        let loss: LossReason?
        /// Whether this process has to stay for `--hold-at-least`.
        let isDeferred: Bool
    }

    /// Releases the locks, and reports a loss. `wasOrdered` is ``LossWatch/hasOrdered`` at the end of the work.
    func releaseAfterWork(wasOrdered: Bool) async -> End {
        let states = leases.leases.map(\.state)
        let releases = await release()
        return End(loss: reportLoss(states, releases, wasOrdered: wasOrdered), isDeferred: releases.contains(.deferred))
    }

    /// Reports why the work is ordered to end, without waiting for the release.
    func reportOrderToEnd() {
        _ = reportLoss(leases.leases.map(\.state), nil, wasOrdered: true)
    }

    /// `states` are those at the end of the command.
    private func reportLoss(
        _ states: [LeaseState],
        _ releases: [Lease.ReleaseResult]?,
        wasOrdered: Bool
    ) -> LossReason? {
        for (index, lease) in leases.leases.enumerated() {
            if case .lost(let reason) = states[index] { return report(reason, of: lease) }
            if case .alreadyLost(let reason)? = releases?[index] { return report(reason, of: lease) }
        }
        guard wasOrdered else { return nil }
        // The command was ended in time: the leases still count, for a moment.
        let expiring = states.firstIndex { $0 != .held }.map { leases.leases[$0] }
        let isTooLong = expiring == nil && limits.holdAtMost != nil
        return report(isTooLong ? .heldTooLong : .expired, of: expiring ?? main ?? leases.leases[0])
    }

    private func report(_ reason: LossReason, of lease: Lease) -> LossReason {
        let name = lease.name
        if reason == .heldTooLong, let limit = limits.holdAtMost {
            Console.error("ended the command: it held \"\(name)\" for --hold-at-most (\(limit.shortText))")
        } else {
            Console.error(lease.lossMessage(reason))
        }
        return reason
    }
}
