import CDLockExecutor
import LockStores

extension DLock {
    /// Limits the number of threads, which would otherwise grow with the machine's cores. `dlock bench` has no limit.
    /// Call it once, before ``runAndExit()``.
    package static func limitThreads() {
        guard ProcessArguments().first != "bench" else { return }
        SharedThreads.sizeForOneStore()
        dlock_executor_limit_threads(4)
    }
}
