import DequeModule

/// The calls that wait for the next batch: a value without I/O.
///
/// They leave in their order, so a release never overtakes its acquire. Only renewals go first.
struct CallQueue: Sendable {
    /// A batch holds an advisory lock for each name, and the server's lock table has room for 64 a transaction.
    static let batchSize = 64
    static let capacity = 65_536

    private var singles: Deque<Call> = []
    private var renewals: Deque<Call> = []
    private var others: Deque<Call> = []

    var all: [Call] { Array(singles) + renewals + others }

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
    mutating func nextBatch() -> [Call] {
        while let call = singles.popFirst() { if !call.isDone { return [call] } }
        var batch: [Call] = []
        // Without a backlog, half a batch: the server then works on one half while the tasks of the other one run.
        let limit = renewals.count + others.count > Self.batchSize ? Self.batchSize : Self.batchSize / 2
        while batch.count < limit, let call = renewals.popFirst() ?? others.popFirst() {
            guard !call.isDone else { continue }
            if call.request.isBulky {
                guard !batch.isEmpty else { return [call] }
                others.prepend(call)
                break
            }
            batch.append(call)
        }
        return batch
    }
}
