import DistributedLocks
import NetworkSupport

/// The fast path of a release on Redis: one call of a Lua script frees a lock if no other claim (request for it) waits.
/// The reply says whether the lock was freed. If not, the release is `.declined`, and needs a ``ReleaseRequest``.
///
/// No task waits for this request: either `answered` or `failed` is called, once. Several requests can share one call.
struct FreeRequest: PromptRequest {
    let record: ClaimRecord
    let store: RedisStore

    var keys: LockKeys { store.calls.keys(of: record) }
    var slot: Int { store.calls.slot(of: record) }
    var script: Script { record.mode == .exclusive ? .free : .share }
    var options: RequestOptions { .batchable }
    var batch: ScriptBatch.Key? { store.calls.batchKey(of: record) }

    func write(to call: inout ScriptCall) {
        guard record.mode == .exclusive else {
            // A batch of readers or permits is for one lock, so only its first request adds the keys.
            if call.keys.count == 0 { call.keys.append(keys) }
            return call.arguments.append(record.owner)
        }
        // The script deletes the key only if its value begins with this text: the claim's ID, and " dlock".
        keys.withLockBytes { call.keys.append($0) }
        call.arguments.append(record.owner, followedBy: " dlock")
    }

    /// 1 means freed. A batch that also acquires locks answers with their fencing token instead, which means the same.
    func read(_ reply: RESPValue) -> Bool? {
        if case .integer(let number) = reply { number == 1 || FencingToken(reply) != nil } else { nil }
    }

    func answered(_ isFree: Bool) {
        guard isFree else { return store.queue.endPromptRelease(of: record, .declined) }
        // The release is repeated after a failover, in case the new primary lacks it.
        store.repeater?.released(record.claim)
        // Tells this client's observers of the lock directly, since not every server reports changes.
        store.observers.raise(keys.lock)
        store.queue.endPromptRelease(of: record, .answered(.removed))
    }

    /// A request that certainly had no effect is declined. After any other failure the lock may be free or not.
    func failed(_ error: any Error) {
        guard let failure = error as? RequestFailure, !failure.wasNotCarriedOut else {
            return store.queue.endPromptRelease(of: record, .declined)
        }
        store.queue.endPromptRelease(of: record, .failed(failure.lockError(store: store.label)))
    }
}
