import DistributedLocks
import NetworkSupport

extension RedisDiagnosis {
    private static let restartGrace = Finding.Check(
        "restart-grace",
        why: "A server that may have lost locks must grant none until their holders have stopped."
    )

    /// Tries the guard on the primary of a lock. That starts the grace if its mark is missing.
    func restartGrace(beside keys: LockKeys, _ store: RedisStore) async throws -> [Finding] {
        guard let restartGuard = store.calls.restartGuard else { return [] }
        let remaining: Duration
        do {
            remaining = try await store.calls.run(MarkRequest(keys: keys, slot: keys.slot)).value.remaining
            // Shards behind one address refuse the mark only beside the keys of a lock.
            _ = try await store.calls.run(ReleaseRequest(owner: OwnerID(from: platform.random), keys: keys))
        } catch let error as RESPError {
            let found = "\(store.translate(error, in: nil))"
            return [Self.restartGrace.unfit(found, remedy: "Fix what the error names.")]
        }
        guard remaining > .zero else { return [Self.restartGrace.ok("the server shows its uptime, and has the mark")] }
        await restartGuard.markAllSlots(beside: keys, store.calls)
        let causes = "it has just started, it had no mark, or its clock was set back"
        let found = "the server grants no lock for \(remaining.shortText): \(causes)"
        return [Self.restartGrace.warning(found, remedy: "Wait for that long.")]
    }
}
