import DistributedLocks
import NetworkSupport

/// Sends the heartbeats of waiters to the servers of their locks.
struct RedisHeartbeats: HeartbeatSending {
    let calls: ScriptCalls
    let texts: ClientTextWriter

    func send(_ heartbeat: Heartbeat) async throws {
        let keys = try calls.keys(of: heartbeat.name)
        let reply = try await calls.route(to: keys.slot, [.repeatable, .immediate], until: calls.standardDeadline) {
            let reply = try await send(heartbeat, keys, $0)?.reply()
            if let reply { try $0.check(reply, to: .heartbeat) }
            return reply
        }
        if let reply { await calls.finishHandOver(of: keys, after: HandOverReply(reply)) }
        guard let restartGuard = calls.restartGuard(of: keys.slot), let pause = restartGuard.pause else { return }
        restartGuard.announce(pause)
        if pause.isEndless { heartbeat.failWaiters(pause.error(store: calls.configuration.label)) }
    }

    private func send(_ heartbeat: Heartbeat, _ keys: LockKeys, _ attempt: RouteAttempt) -> PendingRequest? {
        let trailer = calls.trailer(of: .heartbeat, attempt, at: calls.clock.now)
        return heartbeat.compose { claimants, isWatching in
            let request = PendingRequest(
                attempt.route.preface(isWatching: isWatching),
                call: HeartbeatRequest(keys: keys, claimants: claimants, texts: texts) {
                    heartbeat.answered($0, for: claimants, sent: $1)
                    attempt.target.restartGuard?.inspect($0.blocker)
                },
                trailer: trailer,
                isKnown: attempt.route.isKnown,
                salt: attempt.target.salt,
                deadline: calls.standardDeadline,
                sent: calls.clock.now,
                silenceLimit: calls.configuration.silenceLimit(for: claimants.map(\.ttl))
            )
            attempt.target.client.send(request, on: attempt.connection, isLocked: true)
            return request
        }
    }

    func outcome(ofRefusal error: any Error) -> WaitOutcome<ServerGrant>? {
        guard let error = error as? RESPError, !error.isTransient, !error.isReadOnly else { return nil }
        guard !error.lacksReplicas else { return .again }
        return .failed(error.lockError(store: calls.configuration.label, doing: "a heartbeat of a waiter"))
    }
}
