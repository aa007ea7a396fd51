import DequeModule
import DistributedLocks

/// The calls that wait for the next batch: a value without I/O.
///
/// The calls of one name leave in their order, so a release never overtakes its acquire. Names take turns, so a burst
/// on one does not delay the others. Renewals go first.
struct CallQueue: Sendable {
    /// A batch holds an advisory lock for each name, and the server's lock table has room for 64 a transaction.
    static let batchSize = 64
    static let capacity = 65_536

    private var singles: Deque<Call> = []
    private var renewals: Deque<Call> = []
    private var others = CallsByName()

    var all: [Call] { Array(singles) + renewals + others.all }
    var count: Int { singles.count + renewals.count + others.count }

    /// Returns `false` if the queue is full.
    mutating func add(_ call: Call) -> Bool {
        let isRenewal = call.request.operation == .renew
        guard (isRenewal ? renewals.count : others.count) < Self.capacity else { return false }
        if isRenewal { renewals.append(call) } else { others.append(call) }
        return true
    }

    /// One bad request has failed its whole batch: each is sent again by itself.
    mutating func retrySingly(_ batch: [Call]) { singles += batch }

    /// Empty if no call waits. Calls that have ended are never sent.
    mutating func nextBatch(serverPostpones: Bool = true, isDistant: Bool = false) -> [Call] {
        while let call = singles.popFirst() { if !call.isDone { return [call] } }
        var batch: [Call] = []
        // Without a backlog, a near server gets half a batch, and works on it while the tasks of the other half run.
        let limit = isDistant || count > Self.batchSize ? Self.batchSize : Self.batchSize / 2
        while batch.count < limit, let call = renewals.first ?? others.first {
            let isBulky = call.request.isBulky(serverPostpones: serverPostpones)
            if isBulky, !call.isDone, !batch.isEmpty { break }
            if renewals.popFirst() == nil { others.removeFirst() }
            guard !call.isDone else { continue }
            if isBulky { return [call] }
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
