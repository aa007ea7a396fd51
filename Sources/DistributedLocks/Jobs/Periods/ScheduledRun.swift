/// A run that a timer asks for. Unlike a start by cron or by a poll, it is known when it should have begun.
struct ScheduledRun: Hashable, Sendable {
    /// The period that the run counts for, even if it begins after that period has ended.
    let period: JobPeriod
    /// It lies in ``period``.
    let dueTime: UnixTime
}
