import CDLockChild
import DistributedLocks
import SystemCLibrary

/// The `dlock hold` that the script waits for. It is the parent of the keeper, and exits when the lock is held.
enum HoldFront {
    /// Forks, and returns in the keeper. Call it before the process has a second thread.
    static func split() throws(ChildLaunchError) {
        let error = dlock_front_split()
        guard error == 0 else { throw .system(errno: error) }
    }

    /// Ends the wait, as TERM does, when the front or its caller has died.
    ///
    /// In `$(…)` the caller can be a subshell that outlives the script. Then only the output tells.
    static func watch(includingOutput: Bool, interrupting signals: SignalSource) throws(ChildLaunchError) {
        let error = BlockingThread.start {
            if dlock_front_await_end(includingOutput) { signals.deliver(SIGTERM) }
        }
        guard error == 0 else { throw .thread(errno: error) }
    }

    /// Lets the script continue. Returns `false` if the front has died, so that the script has seen a failure.
    static func dismiss() -> Bool { dlock_front_dismiss() }
}
