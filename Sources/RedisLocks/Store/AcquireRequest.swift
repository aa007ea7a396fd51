import DistributedLocks
import NetworkSupport

/// Takes a lock, or joins its queue.
struct AcquireRequest: RoutedRequest {
    enum Answer {
        case decided(AcquireAnswer)
        /// Only in a batch: the lock was not free. Its place in the queue would have been this time of the server, or
        /// 0.
        case notFree(place: Int64)
        case admitted
    }

    let record: ClaimRecord
    let attempt: QueueAttempt
    let store: RedisStore

    var keys: LockKeys { store.calls.keys(of: record) }
    var slot: Int { store.calls.slot(of: record) }
    var script: Script { .acquire }
    var options: RequestOptions { isBatchable ? [.handsOver, .batchable] : .handsOver }
    var batch: ScriptBatch.Key? { isBatchable ? store.calls.batchKey(of: record) : nil }
    var turn: (any RequestTurn)? { record.turn }

    /// Neither a retry, nor an exclusive claim whose lease could outlive its fence key. Nor part of a run: a batch
    /// queues no claim, so the next request could get the lock before those that it has declined.
    private var isBatchable: Bool {
        attempt.isFirst && turn == nil && (record.mode != .exclusive || record.claimant.ttl <= .seconds(1_800))
    }

    func write(to call: inout ScriptCall) {
        guard call.isBatch else {
            // No key for moving slots: this script can stop only between consistent steps.
            call.keys.append(keys)
            call.arguments.append(record.claimant.queued(at: attempt.queuedAt), store.texts, salt: call.salt)
            call.arguments.append(record.mayWait ? "1" : "0")
            if let earlier = turn?.link(record.owner) { call.arguments.append(earlier) }
            return
        }
        if record.mode == .exclusive {
            call.keys.append(keys, withClients: false)
        } else {
            if call.keys.count == 0 { call.keys.append(keys) }
            call.arguments.append(record.mode.word)
        }
        call.arguments.append(record.claimant.ttl.milliseconds)
        call.arguments.append(record.owner)
        call.arguments.append(store.texts.text(for: record.claimant.requester))
    }

    /// Admits a waiter before a message can grant it the lock.
    func inspect(_ reply: RESPValue, sent: LeaseClock.Instant) {
        guard case .array = reply else { return }
        let answer = HandOverReply(reply).answer
        // The first test spares other answers a second parsing of their holders.
        guard answer.elements?.first?.text == "queued",
            case .queued(let blocker, let ahead, let place) = AcquireAnswer(answer)
        else { return }
        store.calls.restartGuard(of: slot)?.inspect(blocker)
        store.queue.admit(record, at: place, behind: blocker, ahead: ahead, sent: sent, on: store)
    }

    func read(_ reply: RESPValue) -> Answer? {
        switch reply {
        case .integer(let number) where -Int64.max...0 ~= number && isBatchable: .notFree(place: -number)
        case .array where record.isAdmitted: .admitted
        default: AcquireAnswer(reply).map { .decided($0) }
        }
    }

    func isObstructed(_ answer: Answer) -> Bool { if case .decided(.busy) = answer { true } else { false } }
}
