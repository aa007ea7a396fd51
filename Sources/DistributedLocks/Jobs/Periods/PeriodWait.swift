/// The times of one start of a job that may have to wait for its period: a value without I/O.
///
/// The caller's timeout limits only its waits for the lock, so that it never makes the wait for a period fail.
struct PeriodWait: Sendable {
    /// For how long after the wait a conflict is retried. The starts of all machines wake together, and most of them
    /// meet the lock before its holder has marked the period. They should learn of that run, and not of a busy lock.
    private static let contestTime = Duration.seconds(2)

    /// The time spent in waits for the lock: the part of the timeout that is used up.
    var lockWait = Duration.zero
    /// When the last pause for a period has ended.
    private var wake: LeaseClock.Instant?
    private var conflictPause = PollInterval(.milliseconds(50) ... .seconds(1), factor: 2)
    /// A store whose clock moves in whole seconds, or stands still, must not be asked in a tight loop.
    private var shortestPause = PollInterval(.microseconds(1) ... .seconds(1), factor: 10)

    init() {}

    /// How long to pause for a period that begins after `lead`.
    ///
    /// - Returns: `nil` if the period has begun.
    mutating func pause(lead: Duration, at now: LeaseClock.Instant) -> Duration? {
        guard lead > .zero else { return nil }
        let pause = max(lead, shortestPause.next())
        wake = now.advanced(by: pause)
        return pause
    }

    /// How long to pause before the next attempt after a busy lock; `nil` if the conflict is the answer.
    mutating func pauseAfterConflict(at now: LeaseClock.Instant) -> Duration? {
        guard let wake else { return nil }
        let pause = conflictPause.next()
        let retry = now.advanced(by: pause)
        return wake.duration(to: retry) <= Self.contestTime ? pause : nil
    }
}
