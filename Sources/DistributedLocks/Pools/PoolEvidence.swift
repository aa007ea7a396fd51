import Synchronization

/// What a wait for a pool has learnt, for the error of one that cannot ask the store again.
final class PoolEvidence: Sendable {
    private let contention = Mutex<Contention?>(nil)
    private let failure = Latch<LockError>()
    private let lateAnswer = Latch<Void>()

    func wasQueued(_ behind: Contention) { contention.withLock { $0 = behind } }

    /// The store has answered after the deadline, so it is only slow.
    func wasAnsweredLate() { lateAnswer.open(()) }

    /// Call it before the clean-up, which can outlast the wait.
    func failed(with error: any Error) {
        guard let error = error as? LockError else { return }
        // After a loss the request queues again.
        if case .lost = error { return }
        failure.open(error)
    }

    /// Whether the error is a timeout of a request that has never met another client.
    func isUnanswered(_ error: any Error) -> Bool {
        guard case LockError.timedOut(_, _, let met) = error else { return false }
        let wasQueued = contention.withLock { $0 != nil }
        return !wasQueued && met.holders.isEmpty && met.ahead ?? 0 == 0
    }

    /// The error of an overdue wait; `nil` if the store has not answered.
    func error(of pool: LockName, after waited: Duration) -> LockError? {
        let known = contention.withLock { $0 }
        guard let error = failure.current else {
            guard let known, lateAnswer.current != nil else { return nil }
            return .timedOut(pool, after: waited, known)
        }
        guard !isUnanswered(error) else { return nil }
        guard error.isConflict else { return error }
        return .timedOut(pool, after: waited, known ?? Contention())
    }
}
