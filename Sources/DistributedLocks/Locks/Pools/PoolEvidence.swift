import Synchronization

/// Collects what a request for a pool has observed, in order to choose its error if it overruns its deadline.
///
/// An overdue request is cancelled and cleans up in the background, so its caller can neither await its error nor ask
/// the store again. The caller should see a timeout only if the store has answered and others were in the way. A silent
/// store must be reported as unreachable.
final class PoolEvidence: Sendable {
    private let contention = Mutex<Contention?>(nil)
    private let failure = Latch<LockError>()
    private let lateAnswer = Latch<Void>()

    /// Records what the request last had to wait behind.
    func wasQueued(_ behind: Contention) { contention.withLock { $0 = behind } }

    /// Records that the store has replied after the deadline, and so is slow but not down.
    func wasAnsweredLate() { lateAnswer.open(()) }

    /// Records the request's error. Call this before the cleanup, which can outlast the deadline.
    func failed(with error: any Error) {
        guard let error = error as? LockError else { return }
        // A lost lease is not final: the request queues again.
        if case .lost = error { return }
        failure.open(error)
    }

    /// Whether the error is a timeout of a request that has never met another client, and so has only waited for the
    /// store.
    func isUnanswered(_ error: any Error) -> Bool {
        guard case LockError.timedOut(_, _, let met) = error else { return false }
        let wasQueued = contention.withLock { $0 != nil }
        return !wasQueued && met.holders.isEmpty && met.ahead ?? 0 == 0
    }

    /// The error for an overdue request; `nil` if the store has not answered, which the caller reports as unreachable.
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
