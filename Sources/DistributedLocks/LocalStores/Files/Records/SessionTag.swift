/// The session of an entry of a lock file.
package struct SessionTag: Hashable, Sendable {
    /// The session that holds or waits; ``SessionID/none`` for a claim that is kept without one.
    package let session: SessionID
    /// The end of a claim that is kept without a session; `nil` for an entry of a session.
    package let kept: KeptUntil?

    /// An entry of a session.
    package init(_ session: SessionID) {
        self.session = session
        kept = nil
    }

    /// An entry without a session.
    package init(keptUntil kept: KeptUntil) {
        session = .none
        self.kept = kept
    }
}

/// The end of a claim that is kept without a process.
///
/// It is measured by the clock since the start of the system, which continues through suspension and is never set.
/// After a restart of the system, or if a restart cannot be excluded, the wall clock counts.
package struct KeptUntil: Hashable, Sendable {
    /// The run of the system, see ``BootClock``.
    package let boot: UInt64
    /// The time since the system was started, in microseconds.
    package let uptime: Int64
    /// The wall-clock time.
    package let wall: UnixTime

    package init(boot: UInt64, uptime: Int64, wall: UnixTime) {
        self.boot = boot
        self.uptime = uptime
        self.wall = wall
    }

    /// The time that lies `delay` after now.
    init(after delay: Duration, _ clock: BootClock, _ wallClock: WallClock) {
        let now = clock.now
        let delay = delay.microseconds
        self.init(
            boot: now.boot,
            uptime: now.uptime &+ delay,
            wall: UnixTime(microseconds: wallClock.now.microseconds &+ delay)
        )
    }

    /// The time until then; negative when it has passed.
    func remaining(_ clock: BootClock, _ wallClock: WallClock) -> Duration {
        let now = clock.now
        if boot != 0, now.boot == boot { return .microseconds(uptime &- now.uptime) }
        return .microseconds(wall.microseconds &- wallClock.now.microseconds)
    }
}

extension Duration {
    /// Whole microseconds, rounded up; at most about a hundred thousand years.
    fileprivate var microseconds: Int64 {
        let (seconds, attoseconds) = components
        let limit: Int64 = 3_000_000_000_000
        return min(max(seconds, -limit), limit) * 1_000_000 + (attoseconds + 999_999_999_999) / 1_000_000_000_000
    }
}
