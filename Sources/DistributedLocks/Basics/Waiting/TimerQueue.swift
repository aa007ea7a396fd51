import Synchronization

/// Any number of timers on one clock, with one sleeper at most.
///
/// Timers that are due at the same time, or within their slack of it, are delivered together, so that their work can be
/// batched. While no timer is set there is no sleeper, except one that still sleeps for a timer that has been cancelled
/// since: waking it would cost more, and most timers here are cancelled in time.
package final class TimerQueue<Payload: Sendable>: Sendable {
    package typealias Ticket = TimerTicket

    private enum Sleep {
        case task(Task<Void, Never>)
        case timerThread(TimerTicket)

        func cancel() {
            switch self {
            case .task(let task): task.cancel()
            case .timerThread(let ticket): TimerThread.shared.cancel(ticket)
            }
        }
    }

    private struct State {
        var timers = TimerTable<Payload>()
        var sleeper: (number: UInt64, sleep: Sleep, due: LeaseClock.Instant)?
        var lastSleeper: UInt64 = 0
        var deliver: (@Sendable ([Payload]) -> Void)?
        var isClosed = false
        var stopsWhenEmpty = false
        var deliveries = 0
    }

    private let clock: LeaseClock
    private let executor: (any TaskExecutor)?
    private let usesTimerThread: Bool
    private let state = Mutex(State())

    /// Makes an empty queue.
    ///
    /// - Parameters:
    ///   - clock: The clock of the timers.
    ///   - executor: Where they are delivered; anywhere if `nil`.
    ///   - prefersTimerThread: Whether to deliver on the timer thread instead, unless the clock is injected. No
    ///     executor can delay that, but the receiver must never block.
    ///   - receiver: As for ``deliver(to:)``, if it is known already.
    package init(
        clock: LeaseClock,
        executor: (any TaskExecutor)? = nil,
        prefersTimerThread: Bool = false,
        deliveringTo receiver: (@Sendable ([Payload]) -> Void)? = nil
    ) {
        self.clock = clock
        self.executor = executor
        usesTimerThread = prefersTimerThread && clock.isContinuous
        if let receiver { deliver(to: receiver) }
    }

    deinit {
        state.withLock { $0.sleeper?.sleep.cancel() }
    }

    /// Sets the receiver of the payloads of due timers, in their order. To be called once, before any timer.
    package func deliver(to receiver: @escaping @Sendable ([Payload]) -> Void) {
        state.withLock { $0.deliver = receiver }
    }

    /// Sets a timer for `due`, which may be delivered up to `slack` earlier.
    @discardableResult
    package func schedule(_ payload: Payload, at due: LeaseClock.Instant, slack: Duration = .zero) -> Ticket {
        state.withLock { state in
            let ticket = state.timers.makeTicket()
            guard !state.isClosed else { return ticket }
            state.timers.insert(payload, as: ticket, at: due, slack: slack)
            sleepIfNeeded(&state)
            return ticket
        }
    }

    /// Cancels a timer; nothing happens if it has been delivered already.
    package func cancel(_ ticket: Ticket?) {
        guard let ticket else { return }
        state.withLock { state in
            guard state.timers.remove(ticket) != nil else { return }
            if state.stopsWhenEmpty, state.timers.isEmpty { state.sleeper.take()?.sleep.cancel() }
        }
    }

    /// From now on there is no sleeper while no timer is set.
    func stopWhenEmpty() {
        state.withLock { state in
            state.stopsWhenEmpty = true
            if state.timers.isEmpty { state.sleeper.take()?.sleep.cancel() }
        }
    }

    /// Cancels everything; timers set later are ignored.
    package func close() {
        state.withLock { state in
            state.isClosed = true
            state.deliver = nil
            state.timers = TimerTable()
            state.sleeper.take()?.sleep.cancel()
        }
    }

    /// How many timers are kept, including cancelled ones that have not been dropped yet.
    var entryCount: Int { state.withLock { $0.timers.entryCount } }

    /// Whether payloads are being delivered at this moment.
    var isDelivering: Bool { state.withLock { $0.deliveries > 0 } }

    /// The end of the present sleep; `nil` if there is no sleeper.
    var sleepsUntil: LeaseClock.Instant? { state.withLock { $0.sleeper?.due } }

    private func wake(_ sleeper: UInt64) {
        let now = clock.now
        let (due, deliver) = state.withLock { state in
            // A sleeper that was cancelled too late must not clear its successor.
            if state.sleeper?.number == sleeper { state.sleeper = nil }
            let due = state.timers.takeDue(at: now)
            // Before anything is delivered: a slow receiver must not hold up the next timer.
            sleepIfNeeded(&state)
            state.deliveries += 1
            return (due, state.deliver)
        }
        if !due.isEmpty { deliver?(due) }
        state.withLock { $0.deliveries -= 1 }
    }

    /// Makes sure that there is a sleeper for the first timer.
    private func sleepIfNeeded(_ state: inout State) {
        guard let due = state.timers.nextDue() else { return }
        if let sleeper = state.sleeper {
            guard due < sleeper.due else { return }
            sleeper.sleep.cancel()
        }
        state.lastSleeper += 1
        let number = state.lastSleeper
        let sleep = startSleep(until: due) { [weak self] in self?.wake(number) }
        state.sleeper = (number, sleep, due)
    }

    private func startSleep(until due: LeaseClock.Instant, then wake: @escaping @Sendable () -> Void) -> Sleep {
        if usesTimerThread, let ticket = TimerThread.shared.schedule(at: due, wake) { return .timerThread(ticket) }
        // Detached: the sleeper outlives the task that set the timer, and does not inherit its task-local values and
        // priority.
        let task = Task.detached(executorPreference: executor, priority: .high) { [clock] in
            guard (try? await clock.sleep(until: due)) != nil else { return }
            wake()
        }
        return .task(task)
    }
}
