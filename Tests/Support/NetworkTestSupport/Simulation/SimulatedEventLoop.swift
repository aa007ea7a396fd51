import DistributedLocksTesting
package import Foundation
package import NIOCore
import Synchronization

/// An event loop of SwiftNIO that runs when a simulation lets it, on the thread that has made it.
package final class SimulatedEventLoop: EventLoop, SimulatedLoop {
    private let thread = ObjectIdentifier(Thread.current)
    private let tasks = Mutex<[@Sendable () -> Void]>([])

    package init() {}

    package var inEventLoop: Bool { ObjectIdentifier(Thread.current) == thread }

    package var isIdle: Bool { tasks.withLock { $0.isEmpty } }

    package func turn() {
        let due = tasks.withLock { tasks in
            defer { tasks = [] }
            return tasks
        }
        for task in due { task() }
    }

    package func execute(_ task: @escaping @Sendable () -> Void) {
        tasks.withLock { $0.append(task) }
    }

    /// Nothing here is done later: timers are on the clocks of the processes.
    package func scheduleTask<T>(deadline: NIODeadline, _ task: @escaping @Sendable () throws -> T) -> Scheduled<T> {
        let promise = makePromise(of: T.self)
        promise.fail(EventLoopError.unsupportedOperation)
        return Scheduled(promise: promise, cancellationTask: {})
    }

    package func scheduleTask<T>(in time: TimeAmount, _ task: @escaping @Sendable () throws -> T) -> Scheduled<T> {
        scheduleTask(deadline: .now() + time, task)
    }

    package func shutdownGracefully(queue: DispatchQueue, _ callback: @escaping @Sendable ((any Error)?) -> Void) {
        queue.async { callback(EventLoopError.unsupportedOperation) }
    }
}
