import DistributedLocks
import NetworkSupport

/// The fast path of a release: frees a lock if no other claim waits for it. The reply says whether the lock was freed.
/// If not, the claim needs a ``ReleaseRequest``.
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
            if call.keys.count == 0 { call.keys.append(keys) }
            return call.arguments.append(record.owner)
        }
        keys.withLockBytes { call.keys.append($0) }
        call.arguments.append(record.owner, followedBy: " dlock")
    }

    /// In a batch, the token of the other requests also means "done".
    func read(_ reply: RESPValue) -> Bool? {
        if case .integer(let number) = reply { number == 1 || FencingToken(reply) != nil } else { nil }
    }

    func answered(_ isFree: Bool) {
        guard isFree else { return store.queue.endPromptRelease(of: record, .declined) }
        store.repeater?.released(record.claim)
        // Not every server reports changes.
        store.observers.raise(keys.lock)
        store.queue.endPromptRelease(of: record, .answered(.removed))
    }

    func failed(_ error: any Error) {
        guard let failure = error as? RequestFailure, !failure.wasNotCarriedOut else {
            return store.queue.endPromptRelease(of: record, .declined)
        }
        store.queue.endPromptRelease(of: record, .failed(failure.lockError(store: store.label)))
    }
}
