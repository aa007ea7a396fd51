/// Timers that each have an action.
package typealias Timers = TimerQueue<@Sendable () -> Void>

extension Timers {
    /// Makes an empty queue.
    ///
    /// - Parameters:
    ///   - clock: The clock of the timers.
    ///   - executor: Where the actions run; anywhere if `nil`.
    package convenience init(clock: LeaseClock, executor: (any TaskExecutor)? = nil) {
        self.init(clock: clock, executor: executor, deliveringTo: { due in for action in due { action() } })
    }

    /// Runs an action at `due`, or up to `slack` earlier. The action must not block: other timers wait for it.
    @discardableResult
    package func schedule(
        at due: LeaseClock.Instant,
        slack: Duration = .zero,
        _ action: @escaping @Sendable () -> Void
    ) -> Ticket {
        schedule(action, at: due, slack: slack)
    }
}
