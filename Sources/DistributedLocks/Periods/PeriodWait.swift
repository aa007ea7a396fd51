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

    /// For how long after the wait a conflict is retried. The starts of all machines wake together, and most of them
    /// meet the lock before its holder has marked the period. They should learn of that run, and not of a busy lock.
    private static let contestTime = Duration.seconds(2)

    private let limit: AnswerLimit?
    private let start: LeaseClock.Instant
    private var lockWait = Duration.zero
    /// When the last pause for a period has ended.
    private var wake: LeaseClock.Instant?
    private var conflictPause = PollInterval(.milliseconds(50) ... .seconds(1), factor: 2)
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
        guard lead > .zero, callerWaits(until: now.advanced(by: lead)) else { return nil }
        let pause = max(lead, shortestPause.next())
        wake = now.advanced(by: pause)
        return pause
    }

    /// How long to pause before the next attempt after a busy lock; `nil` if the conflict is the answer.
    mutating func pauseAfterConflict(at now: LeaseClock.Instant) -> Duration? {
        guard let wake else { return nil }
        let pause = conflictPause.next()
        let retry = now.advanced(by: pause)
        return wake.duration(to: retry) <= Self.contestTime && callerWaits(until: retry) ? pause : nil
    }

    private func callerWaits(until instant: LeaseClock.Instant) -> Bool {
        guard let limit else { return true }
        return start.duration(to: instant) <= limit.timeout + limit.allowance
    }

    mutating func addLockWait(_ time: Duration) {
        lockWait += time
    }

    /// The part of the timeout that the next wait for the lock no longer has.
    func usedTimeout(at now: LeaseClock.Instant) -> Duration {
        guard let limit, wake != nil else { return lockWait }
        return max(lockWait, start.duration(to: now) - limit.allowance)
    }
}
