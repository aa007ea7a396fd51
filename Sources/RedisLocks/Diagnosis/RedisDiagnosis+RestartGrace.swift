import DistributedLocks
import NetworkSupport

extension RedisDiagnosis {
    private static let restartGrace = Finding.Check.restartGrace

    /// Checks the primary of a lock as each client does. That writes its mark, and so starts a pause that is due.
    func restartGrace(beside keys: LockKeys, _ facts: ServerFacts, _ store: RedisStore) async throws -> Finding {
        let restartGuard: RestartGuard?
        do {
            restartGuard = try await store.calls.settledGuard(of: keys.slot, until: store.calls.standardDeadline)
        } catch let error as RESPError {
            return Self.restartGrace.unfit("\(store.translate(error, in: nil))", remedy: "Fix what the error names.")
        }
        guard let restartGuard else { return .noRestartGrace(in: "a restart, a failover or an eviction") }
        if let warning = Finding.pause(restartGuard.pause, requestTimeout: configuration.requestTimeout) {
            return warning
        }
        // The mark alone proves nothing: a user with more rights may have written it.
        guard restartGuard.answer?.hidesRun == false, facts["run_id"] != nil else {
            return Self.restartGrace.unseen(
                "INFO does not show restarts, so only the loss of the server's mark starts a pause",
                remedy: "Give the user +info. If a service hides it, check fencing tokens."
            )
        }
        return Self.restartGrace.ok("the server shows its restarts and failovers")
    }
}
