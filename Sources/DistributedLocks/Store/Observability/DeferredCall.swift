import Synchronization

/// A call that another thread makes later, with the task-local values of the code that has prepared it.
///
/// Only a task can carry all those values, so the call is a task, and this is its executor. Each has to be run once.
final class DeferredCall: TaskExecutor {
    private let job = Mutex<UnownedJob?>(nil)

    init(_ call: @escaping @Sendable () -> Void) {
        Task(executorPreference: self) { call() }
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let unowned = UnownedJob(job)
        self.job.withLock { $0 = unowned }
    }

    /// Makes the call on this thread.
    func run() {
        while let next = job.withLock({ $0.take() }) {
            next.runSynchronously(on: asUnownedTaskExecutor())
        }
    }
}
