import CDLockChild
import DistributedLocks
import Synchronization
import SystemCLibrary

/// The keeper's connection to the front. `dlock hold` forks into these two processes: the front is the one that the
/// calling script waits for, and its child, the keeper, acquires the lock and holds it in the background.
///
/// The front exits with 0 only when the keeper dismisses it, so the script continues only once the lock is held. If the
/// front dies before that, the keeper has to stop waiting for the lock.
final class HoldFront: Sendable {
    private let socket: Int32
    private let wasDismissed = Atomic(false)

    /// Forks, and returns only in the keeper. Call it before the process has a second thread.
    ///
    /// - Returns: The socket for ``init(socket:)``.
    /// - Throws: `ChildLaunchError` if the system has no process or descriptor left.
    static func split() throws(ChildLaunchError) -> Int32 {
        var socket: Int32 = -1
        let error = dlock_front_split(&socket)
        guard error == 0 else { throw .system(errno: error) }
        return socket
    }

    init(socket: Int32) {
        self.socket = socket
    }

    /// Ends the wait for the lock, as TERM does, when the front or its parent has died.
    ///
    /// In `$(…)` that parent can be a subshell that outlives the script. Then the only sign of the script's death is
    /// that standard output has lost its reader, which `includingOutput` watches for.
    func watch(includingOutput: Bool, interrupting signals: SignalSource) throws(ChildLaunchError) {
        let error = BlockingThread.start { [self] in
            dlock_front_await_end(socket, includingOutput)
            if !wasDismissed.load(ordering: .sequentiallyConsistent) { signals.deliver(SIGTERM) }
        }
        guard error == 0 else { throw .thread(errno: error) }
    }

    /// Lets the script continue. Returns `false` if the front has died, so that the script has seen a failure.
    func dismiss() -> Bool {
        wasDismissed.store(true, ordering: .sequentiallyConsistent)
        return dlock_front_dismiss(socket)
    }
}
