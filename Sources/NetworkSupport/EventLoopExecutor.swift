package import NIOCore
import Synchronization

/// Runs tasks on an event loop: between them and the connection on it no thread switch is needed.
package final class EventLoopExecutor: TaskExecutor {
    package let eventLoop: any EventLoop
    let mayShutDown: Bool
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
    func storeClosed() {
        if mayShutDown { isRetired.store(true, ordering: .sequentiallyConsistent) }
    }

    /// Runs an action on the loop, which an executor preference does not guarantee. Drops it if the loop may be gone.
    package func onLoop(_ action: @escaping @Sendable () -> Void) {
        if eventLoop.inEventLoop {
            action()
        } else if !isRetired.load(ordering: .sequentiallyConsistent) {
            eventLoop.execute(action)
        }
    }

    /// Runs a job soon.
    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        guard !isRetired.load(ordering: .sequentiallyConsistent) else { return globalConcurrentExecutor.enqueue(job) }
        let executor = asUnownedTaskExecutor()
        eventLoop.execute { job.runSynchronously(on: executor) }
    }
}
