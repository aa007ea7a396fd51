import DistributedLocks
import Synchronization

/// What a wait shares with the timer that checks whether an enclosing `dlock` blocks it.
final class OwnLockCheck: Sendable {
    private struct State {
        var timer: Task<Void, any Error>?
        var cancelWait: (@Sendable () -> Void)?
        var blockedName: LockName?
    }

    private let state = Mutex(State())

    /// The lock for which the check has failed.
    var blockedName: LockName? { state.withLock { $0.blockedName } }

    func replaceTimer(with timer: Task<Void, any Error>?) {
        state.withLock { state in
            defer { state.timer = timer }
            return state.timer
        }?.cancel()
    }

    func onFailure(_ cancelWait: @escaping @Sendable () -> Void) {
        state.withLock { $0.cancelWait = cancelWait }
    }

    func fail(for name: LockName) {
        let cancelWait = state.withLock { state in
            state.blockedName = name
            return state.cancelWait
        }
        cancelWait?()
    }
}
