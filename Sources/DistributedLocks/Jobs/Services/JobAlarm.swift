/// When a job has to ask the store again: once a time has passed on either clock of this machine.
///
/// The monotonic clock can stand still while a virtual machine is paused, and the wall clock can be set back. An early
/// alarm is harmless, since the store's clock decides. If only the store's clock steps forward, no alarm notices: the
/// run is late by that step, and at most by a period.
struct JobAlarm {
    /// No timer reports a step of the wall clock, so it is read this often.
    private static let longestSleep = Duration.seconds(60)

    /// The time to pass, from when the alarm was made.
    var delay: Duration
    private let locks: LockService
    private let start: LeaseClock.Instant
    private let wallStart: UnixTime

    init(after delay: Duration, on locks: LockService) {
        self.locks = locks
        self.delay = delay
        start = locks.clock.now
        wallStart = locks.configuration.wallClock.now
    }

    /// How long to sleep before asking again; `nil` if the time has passed.
    var nextSleep: Duration? {
        let elapsed = start.duration(to: locks.clock.now)
        let wallElapsed = locks.configuration.wallClock.now.age(of: wallStart) ?? .zero
        let rest = delay - max(elapsed, wallElapsed)
        guard rest > .zero else { return nil }
        return locks.configuration.wallClock.canStep ? min(rest, Self.longestSleep) : rest
    }
}
