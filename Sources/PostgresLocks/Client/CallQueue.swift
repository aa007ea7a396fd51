import DequeModule
import DistributedLocks

/// Queues the requests of one connection, and chooses those of the next batch: a value without I/O.
///
/// Lease renewals go first, since a late one loses a lock. The other calls of one lock name leave in their order, so a
/// release never overtakes its acquire. Names are served round-robin, so a burst on one does not delay the others.
struct CallQueue: Sendable {
    /// The most calls in a batch. A batch holds an advisory lock for each name, and the server's lock table has room
    /// for 64 per transaction.
    static let batchSize = 64
    /// The most queued renewals, and separately the most other calls.
    static let capacity = 65_536

    /// The calls of a failed batch. Each is sent alone, before all other calls.
    private var individualRetries: Deque<Call> = []
    private var renewals: Deque<Call> = []
    private var others = CallsByName()

    var all: [Call] { Array(individualRetries) + renewals + others.all }
    var count: Int { individualRetries.count + renewals.count + others.count }

    /// Returns `false` if the queue is full.
    mutating func add(_ call: Call) -> Bool {
        let isRenewal = call.request.operation == .renew
        guard (isRenewal ? renewals.count : others.count) < Self.capacity else { return false }
        if isRenewal { renewals.append(call) } else { others.append(call) }
        return true
    }

    /// Queues the calls of a batch that one bad request has failed. Each is sent alone, so that only the bad one fails.
    mutating func retryIndividually(_ batch: [Call]) { individualRetries += batch }

    /// Removes and returns the next batch; empty if no call waits. Calls that are already completed are dropped.
    ///
    /// - Parameter isDistant: Whether round trips cost more than the server's work, so that full batches are best.
    /// - Returns: The calls, in the order in which the server is to run them.
    mutating func nextBatch(isDistant: Bool = false) -> [Call] {
        while let call = individualRetries.popFirst() { if !call.isDone { return [call] } }
        var batch: [Call] = []
        // Without a backlog, a near server gets half a batch, and works on it while the tasks of the other half run.
        let limit = isDistant || count > Self.batchSize ? Self.batchSize : Self.batchSize / 2
        while batch.count < limit, let call = renewals.first ?? others.first {
            let goesAlone = call.request.mustBeSentAlone
            if goesAlone, !call.isDone, !batch.isEmpty { break }
            if renewals.popFirst() == nil { others.removeFirst() }
            guard !call.isDone else { continue }
            if goesAlone { return [call] }
            batch.append(call)
        }
        return batch
    }
}

/// A queue for each name, served round-robin.
private struct CallsByName {
    private var queues: [LockName?: Deque<Call>] = [:]
    private var turns: Deque<LockName?> = []
    private(set) var count = 0

    var all: [Call] { turns.flatMap { queues[$0] ?? [] } }
    var first: Call? { turns.first.flatMap { queues[$0]?.first } }

    mutating func append(_ call: Call) {
        if queues[call.request.name] == nil { turns.append(call.request.name) }
        queues[call.request.name, default: []].append(call)
        count += 1
    }

    mutating func removeFirst() {
        guard let name = turns.popFirst(), var queue = queues.removeValue(forKey: name) else { return }
        queue.removeFirst()
        count -= 1
        guard !queue.isEmpty else { return }
        queues[name] = queue
        turns.append(name)
    }
}
