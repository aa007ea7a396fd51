import CDLockExecutor
import LockStores

extension DLock {
    /// Keeps the threads from growing with the machine, except for `dlock bench`. Call it once, before ``runAndExit()``.
    package static func limitThreads() {
        guard ProcessArguments().first != "bench" else { return }
        SharedThreads.sizeForOneStore()
        dlock_executor_limit_threads(4)
    }
}
