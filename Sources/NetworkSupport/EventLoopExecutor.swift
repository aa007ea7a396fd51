package import NIOCore
import Synchronization

/// Runs tasks on an event loop: between them and the connection on it no thread switch is needed.
package final class EventLoopExecutor: TaskExecutor {
    package let eventLoop: any EventLoop
    private let mayShutDown: Bool
    private let isRetired = Atomic(false)

    /// Makes an executor.
    ///
    /// - Parameters:
    ///   - eventLoop: The loop.
    ///   - mayShutDown: Whether it is the application's, which shuts it down after ``storeClosed()``.
    package init(_ eventLoop: any EventLoop, mayShutDown: Bool = false) {
        (self.eventLoop, self.mayShutDown) = (eventLoop, mayShutDown)
    }

    /// Moves the remaining tasks, such as cancelled timers, off a loop that may shut down: it would drop their jobs.
    package func storeClosed() {
        if mayShutDown { isRetired.store(true, ordering: .sequentiallyConsistent) }
    }

    /// Runs a job soon.
    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        guard !isRetired.load(ordering: .sequentiallyConsistent) else { return globalConcurrentExecutor.enqueue(job) }
        let executor = asUnownedTaskExecutor()
        eventLoop.execute { job.runSynchronously(on: executor) }
    }
}
