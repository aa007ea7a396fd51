/// The times of one start of a job that may have to wait for its period: a value without I/O.
///
/// The caller's timeout limits only its waits for the lock, so that it never makes the wait for a period fail.
package struct PeriodWait: Sendable {
    /// When a caller gives up without an answer.
    package struct AnswerLimit: Hashable, Sendable {
        /// Its timeout for the lock.
        let timeout: Duration
        /// How much longer than that the answer may take.
        let allowance: Duration

        package init(timeout: Duration, allowance: Duration) {
            self.timeout = timeout
            self.allowance = allowance
        }
    }

    private let limit: AnswerLimit?
    private let start: LeaseClock.Instant
    private var lockWait = Duration.zero
    private var hasPaused = false
    /// A store whose clock moves in whole seconds, or stands still, must not be asked in a tight loop.
    private var shortestPause = PollInterval(.microseconds(1) ... .seconds(1), factor: 10)

    init(limit: AnswerLimit?, at now: LeaseClock.Instant) {
        self.limit = limit
        start = now
    }

    /// How long to pause for a period that begins after `lead`.
    ///
    /// - Returns: `nil` if the period has begun, and if the caller would give up first. Its work then begins early,
    ///   which is better than an error in place of the run.
    mutating func pause(lead: Duration, at now: LeaseClock.Instant) -> Duration? {
        guard lead > .zero else { return nil }
        if let limit, start.duration(to: now) + lead > limit.timeout + limit.allowance { return nil }
        hasPaused = true
        return max(lead, shortestPause.next())
    }

    mutating func addLockWait(_ time: Duration) {
        lockWait += time
    }

    /// The part of the timeout that the next wait for the lock no longer has.
    func usedTimeout(at now: LeaseClock.Instant) -> Duration {
        guard let limit, hasPaused else { return lockWait }
        return max(lockWait, start.duration(to: now) - limit.allowance)
    }
}
