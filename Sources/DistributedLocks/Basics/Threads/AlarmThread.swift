import CDLockThreads

/// A thread that sleeps until its alarm is due, does its work, and sleeps again. It lasts as long as the process.
struct AlarmThread: Sendable {
    private let name: String
    private let prefersTimerfd: Bool
    private var running: (alarm: dlock_alarm, forks: Int)?

    /// - Parameters:
    ///   - name: Its name in lists of threads.
    ///   - prefersTimerfd: Whether to spend a descriptor on an alarm that is exact after the machine was suspended.
    init(name: String, prefersTimerfd: Bool) {
        self.name = name
        self.prefersTimerfd = prefersTimerfd
    }

    /// Starts the thread, unless it has been started.
    ///
    /// - Parameter work: Runs after each alarm, and sometimes without one.
    /// - Returns: Whether it runs. The system may refuse another thread, and a forked child does not inherit it.
    mutating func start(_ work: @escaping @Sendable () -> Void) -> Bool {
        if let running { return running.forks == Forks.count }
        let alarm = dlock_alarm_make(prefersTimerfd)
        guard alarm != 0 else { return false }
        let error = BlockingThread.start(name: name) {
            while true {
                dlock_alarm_wait(alarm)
                work()
            }
        }
        guard error == 0 else {
            dlock_alarm_free(alarm)
            return false
        }
        running = (alarm, Forks.count)
        return true
    }

    /// Sets the alarm to a `dlock_continuous_time`. It replaces the time that was set before.
    func wake(at nanoseconds: Int64) {
        if let running { dlock_alarm_set(running.alarm, nanoseconds) }
    }

    func wakeNow() {
        wake(at: 0)
    }
}
