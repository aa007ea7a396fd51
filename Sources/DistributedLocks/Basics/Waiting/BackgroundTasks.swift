import Synchronization

/// Work that must go on when the task that started it is cancelled: renewals, releases and clean-ups.
///
/// The only type in the library that starts such tasks, so that closing a service can wait for them.
package final class BackgroundTasks: Sendable {
    private struct State {
        var running = 0
        /// Made only if a task asks for it.
        var idle: Latch<Void>?
    }

    private let state = Mutex(State())
    private let closed = Latch<Void>()
    private let executor: (any TaskExecutor)?

    /// Makes an empty set.
    ///
    /// - Parameter executor: Where the tasks run; anywhere if `nil`.
    package init(executor: (any TaskExecutor)? = nil) {
        self.executor = executor
    }

    /// Starts `work`, which is not affected by the caller's cancellation.
    ///
    /// The task is detached: it outlives the caller, and does not inherit the caller's task-local values and priority.
    ///
    /// - Parameters:
    ///   - onCallersThread: Whether to begin on the caller's thread until the work first suspends, if the system
    ///     supports that. The release of a lock in a file then needs no thread switch. Only for a caller that waits for
    ///     the work anyway, since it is blocked meanwhile.
    ///   - work: The work.
    package func start(onCallersThread: Bool = false, _ work: @escaping @Sendable () async -> Void) {
        begin()
        if onCallersThread, #available(macOS 26, iOS 26, tvOS 26, watchOS 26, visionOS 26, *) {
            Task.immediateDetached(executorPreference: executor) { await self.perform(work) }
        } else {
            Task.detached(executorPreference: executor) { await self.perform(work) }
        }
    }

    /// The number of running tasks.
    package var count: Int { state.withLock { $0.running } }

    /// Opens when no task is running.
    package var idle: Latch<Void> {
        state.withLock { state in
            let idle = state.idle ?? Latch()
            if state.running == 0 { idle.open(()) } else { state.idle = idle }
            return idle
        }
    }

    /// The pause of a task before a retry.
    ///
    /// - Returns: Whether to retry; `false` as soon as ``close()`` is called.
    package func pause(for time: Duration, on clock: LeaseClock) async -> Bool {
        await closed.wait(until: clock.now.advanced(by: time), on: clock)
        return closed.current == nil
    }

    /// Ends all pauses, also later ones.
    package func close() { closed.open(()) }

    private func perform(_ work: @Sendable () async -> Void) async {
        await work()
        end()
    }

    /// Counts work that has no task as running, until ``end()``.
    package func begin() { state.withLock { $0.running += 1 } }

    package func end() {
        let idle = state.withLock { state in
            state.running -= 1
            return state.running == 0 ? state.idle.take() : nil
        }
        idle?.open(())
    }
}
