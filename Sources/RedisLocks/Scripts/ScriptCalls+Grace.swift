import DistributedLocks
import NetworkSupport

extension ScriptCalls {
    /// The guard of the server of a slot; `nil` without a restart grace, or while that server is not known.
    func restartGuard(of slot: Int) -> RestartGuard? { guardedRouter?.target(for: slot)?.restartGuard }

    /// Waits until it is known whether the server of a slot may grant locks.
    ///
    /// With `countingEvictions`, a server that can evict is checked in any case.
    ///
    /// - Returns: Its guard; `nil` without a restart grace.
    func settledGuard(of slot: Int, countingEvictions: Bool = false, until deadline: LeaseClock.Instant) async throws
        -> RestartGuard?
    {
        guard guardedRouter != nil else { return nil }
        return try await route(to: slot, .repeatable, until: deadline) { attempt in
            try await attempt.settle(until: deadline)
            let restartGuard = attempt.target.restartGuard
            if countingEvictions { try await restartGuard?.countEvictions(on: attempt.connection) }
            return restartGuard
        }
    }

    /// The last arguments of a call; see grace.lua. A check of the server that is due leaves ahead of the call.
    func trailer(of script: Script, _ attempt: RouteAttempt, at now: LeaseClock.Instant) -> ScriptTrailer? {
        guard script.canGrant else {
            // So a holder starts the pause at the time of a loss, and not the next request for a lock.
            if script === Script.renew { _ = condition(of: attempt, at: now) }
            return nil
        }
        let condition = condition(of: attempt, at: now)
        let isBack = outage.isRecent(on: clock)
        guard isBack || condition != nil else { return nil }
        return ScriptTrailer(arguments: [condition, isBack ? "back" : nil].compactMap(\.self))
    }

    private func condition(of attempt: RouteAttempt, at now: LeaseClock.Instant) -> String? {
        if attempt.route.detour == nil, let own = attempt.target.restartGuard {
            return own.condition(on: attempt.connection, at: now)
        }
        return restartGuard(of: attempt.route.slot)?.condition(on: nil, at: now)
    }
}
