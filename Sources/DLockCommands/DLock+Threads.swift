import CDLockExecutor
import LockStores

extension DLock {
    /// Sizes SwiftNIO's shared threads for one store, and limits the threads that run Swift tasks to four. Both would
    /// otherwise grow with the machine's cores. `dlock bench` has no limit.
    ///
    /// Call it once, before ``runAndExit()``: SwiftNIO traps if its threads are sized after their first use.
    package static func limitThreads() {
        guard ProcessArguments().first != "bench" else { return }
        SharedThreads.sizeForOneStore()
        dlock_executor_limit_threads(4)
    }
}
