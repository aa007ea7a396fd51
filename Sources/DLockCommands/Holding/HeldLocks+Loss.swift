import DistributedLocks

extension HeldLocks {
    /// What the release after the work has shown.
    struct End {
        /// Why the work was not protected to its end, or was ended.
        let loss: LossReason?
        /// Whether this process has to stay for `--hold-at-least`.
        let isDeferred: Bool
    }

    private struct Loss {
        let reason: LossReason
        let lease: Lease
    }

    /// Releases the locks, and reports a loss. `wasOrdered` is ``LossWatch/hasOrdered`` at the end of the work.
    func releaseAfterWork(wasOrdered: Bool) async -> End {
        let states = leases.leases.map(\.state)
        // During an outage the release takes long, and nothing else would say why the work has ended. A blocked stream
        // must not delay the release, though.
        let known = findLoss(states, nil, wasOrdered: wasOrdered)
        let reported = known != nil && !Console.errorIsBlocked ? known : nil
        if let reported { Console.error(message(afterWork: reported)) }
        let releases = await release()
        let loss = findLoss(states, releases, wasOrdered: wasOrdered)
        if let loss, loss.reason != reported?.reason { Console.error(message(afterWork: loss)) }
        return End(loss: loss?.reason, isDeferred: releases.contains(.deferred))
    }

    /// Reports why the work is ordered to end, before it has ended.
    func reportOrderToEnd() {
        guard let loss = findLoss(leases.leases.map(\.state), nil, wasOrdered: true) else { return }
        Console.error(message(of: loss, atLimit: "ending the script's work: it has held"))
    }

    /// `states` are those at the end of the command.
    private func findLoss(_ states: [LeaseState], _ releases: [Lease.ReleaseResult]?, wasOrdered: Bool) -> Loss? {
        for (index, lease) in leases.leases.enumerated() {
            if case .lost(let reason) = states[index] { return Loss(reason: reason, lease: lease) }
            if case .alreadyLost(let reason)? = releases?[index] { return Loss(reason: reason, lease: lease) }
        }
        guard wasOrdered else { return nil }
        // The command was ended in time: the leases still count, for a moment.
        let expiring = states.firstIndex { $0 != .held }.map { leases.leases[$0] }
        let isTooLong = expiring == nil && limits.holdAtMost != nil
        return Loss(reason: isTooLong ? .heldTooLong : .expired, lease: expiring ?? main ?? leases.leases[0])
    }

    private func message(afterWork loss: Loss) -> String {
        message(of: loss, atLimit: "ended the command: it held")
    }

    /// `atLimit` begins the message about `--hold-at-most`.
    private func message(of loss: Loss, atLimit: String) -> String {
        guard loss.reason == .heldTooLong, let limit = limits.holdAtMost else {
            return loss.lease.lossMessage(loss.reason)
        }
        return "\(atLimit) \"\(loss.lease.name)\" for --hold-at-most (\(limit.shortText))"
    }
}
