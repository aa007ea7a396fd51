import DistributedLocks

// Finds out whether the locks have protected the work (a command or a script) to its end, and tells the user if not.
// Work that `dlock` has "ordered" to end, ahead of an expiry or at `--hold-at-most`, counts as a loss even if every
// lease is still valid.

extension HeldLocks {
    /// What the release after the work has shown.
    struct End {
        /// Why the work was not protected to its end, or was ended.
        let loss: LossReason?
        /// Whether a release was put off for `--hold-at-least`, so that this process has to stay.
        let isDeferred: Bool
    }

    private struct Loss {
        let reason: LossReason
        let lease: Lease
    }

    /// Releases the locks, and reports a loss. `wasOrdered` says whether the work was ordered to end
    /// (``LossWatch/hasOrdered``).
    ///
    /// `statesBeforeMark` are the states of the leases at the end of a job. Its end has been recorded since, which can
    /// outlast a lease if the store does not answer. That has not harmed the finished work.
    func releaseAfterWork(wasOrdered: Bool, statesBeforeMark: [LeaseState]? = nil) async -> End {
        let states = statesBeforeMark ?? leases.leases.map(\.state)
        // Report a known loss before the release: during an outage the release takes long, and nothing else would say
        // why the work has ended. If standard error is blocked, release first, so that the message cannot delay it.
        let known = findLoss(states, wasOrdered: wasOrdered)
        let reported = known != nil && !Console.errorIsBlocked ? known : nil
        if let reported { Console.error(message(afterWork: reported)) }
        let releases = await release()
        let laterLosses = releases.map { release -> LossReason? in
            guard case .alreadyLost(let reason) = release else { return nil }
            return statesBeforeMark == nil || reason.isReportedByStore ? reason : nil
        }
        let loss = findLoss(states, laterLosses, wasOrdered: wasOrdered)
        if let loss, loss.reason != reported?.reason { Console.error(message(afterWork: loss)) }
        return End(loss: loss?.reason, isDeferred: releases.contains(.deferred))
    }

    /// Reports why the work is ordered to end, before it has ended.
    func reportOrderToEnd() {
        guard let loss = findLoss(leases.leases.map(\.state), wasOrdered: true) else { return }
        Console.error(message(of: loss, atLimit: "ending the script's work: it has held"))
    }

    /// The first loss among the leases, or the reason why the work was ordered to end. `states` are the states of the
    /// leases at the end of the work, and `laterLosses` what their release has shown, if it has happened.
    private func findLoss(_ states: [LeaseState], _ laterLosses: [LossReason?]? = nil, wasOrdered: Bool) -> Loss? {
        for (index, lease) in leases.leases.enumerated() {
            if case .lost(let reason) = states[index] { return Loss(reason: reason, lease: lease) }
            if let reason = laterLosses?[index] { return Loss(reason: reason, lease: lease) }
        }
        guard wasOrdered else { return nil }
        // No lease is lost yet, so the work was ended ahead of an expiry, or at `--hold-at-most`.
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
