import CDLockThreads
import Synchronization

/// The time of ``LeaseClock/continuous``, and the thread that delivers it. The thread starts with the first timer.
///
/// The runtime's own sleep is no substitute. It needs a free thread of libdispatch, keeps its memory after a
/// cancellation, and aborts the process if it is due while /proc cannot be read.
final class TimerThread: Sendable {
    private enum Timer {
        case action(@Sendable () -> Void)
        case sleeper(CheckedContinuation<Void, any Error>)
    }

    private struct State {
        var thread: AlarmThread
        var timers = TimerTable<Timer>()
        /// When the thread wakes next; `nil` if its alarm is not set.
        var alarm: LeaseClock.Instant?
    }

    static let shared = TimerThread()

    private static let attosecondsPerNanosecond: Int128 = 1_000_000_000

    private let origin = dlock_continuous_time()
    private let state: Mutex<State>

    /// - Parameter prefersTimerfd: `false` tests the alarm of systems without one.
    init(prefersTimerfd: Bool = true) {
        state = Mutex(State(thread: AlarmThread(name: "LockTimers", prefersTimerfd: prefersTimerfd)))
    }

    /// A lock reads the time seven times, and a generic read of `ContinuousClock` costs five times as much.
    var now: LeaseClock.Instant {
        let nanoseconds = Int128(dlock_continuous_time() - origin)
        return LeaseClock.Instant(offset: Duration(attoseconds: nanoseconds * Self.attosecondsPerNanosecond))
    }

    /// How many timers are kept, including cancelled ones that have not been dropped yet.
    var entryCount: Int { state.withLock { $0.timers.entryCount } }

    /// Runs `action` on the thread. It must not block: all timers of the process wait for it.
    ///
    /// - Returns: `nil` if there is no thread; the action never runs then.
    func schedule(at due: LeaseClock.Instant, _ action: @escaping @Sendable () -> Void) -> TimerTicket? {
        guard let ticket = makeTicket() else { return nil }
        state.withLock { insert(.action(action), as: ticket, at: due, &$0) }
        return ticket
    }

    /// Cancels a timer, unless the thread has taken it already.
    func cancel(_ ticket: TimerTicket) {
        let timer = state.withLock { $0.timers.remove(ticket) }
        if case .sleeper(let task) = timer { task.resume(throwing: CancellationError()) }
    }

    /// Suspends until `deadline`. The task continues on its own executor, and needs no other.
    func sleep(until deadline: LeaseClock.Instant) async throws {
        guard let ticket = makeTicket() else { return try await sleepWithoutThread(until: deadline) }
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { (task: CheckedContinuation<Void, any Error>) in
                let isCancelled = state.withLock { state in
                    // Checked under the lock: a later cancellation finds the timer.
                    if Task.isCancelled { return true }
                    insert(.sleeper(task), as: ticket, at: deadline, &state)
                    return false
                }
                if isCancelled { task.resume(throwing: CancellationError()) }
            }
        } onCancel: {
            cancel(ticket)
        }
    }

    private func sleepWithoutThread(until deadline: LeaseClock.Instant) async throws {
        // A pause between the two reads ends a sleep early, never late.
        repeat {
            let start = ContinuousClock.now
            try await ContinuousClock().sleep(until: start + now.duration(to: deadline))
        } while now < deadline
    }

    /// - Returns: `nil` if the thread cannot be started.
    private func makeTicket() -> TimerTicket? {
        state.withLock { state in
            guard state.thread.start({ self.deliverDueTimers() }) else { return nil }
            return state.timers.makeTicket()
        }
    }

    private func insert(_ timer: Timer, as ticket: TimerTicket, at due: LeaseClock.Instant, _ state: inout State) {
        state.timers.insert(timer, as: ticket, at: due, slack: .zero)
        wake(noLaterThan: due, &state)
    }

    private func wake(noLaterThan due: LeaseClock.Instant, _ state: inout State) {
        if let alarm = state.alarm, alarm <= due { return }
        state.alarm = due
        // Rounded up, so that the timer is due when the thread wakes.
        let nanoseconds = due.offset.attoseconds / Self.attosecondsPerNanosecond + 1
        state.thread.wake(at: Int64(clamping: Int128(origin) + nanoseconds))
    }

    private func deliverDueTimers() {
        let due = state.withLock { state in
            let due = state.timers.takeDue(at: now)
            state.alarm = nil
            if let next = state.timers.nextDue() { wake(noLaterThan: next, &state) }
            return due
        }
        for timer in due {
            switch timer {
            case .action(let action): action()
            case .sleeper(let task): task.resume()
            }
        }
    }
}
