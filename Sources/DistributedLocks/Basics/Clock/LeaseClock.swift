/// The monotonic clock that leases, deadlines and waits are measured on.
///
/// It wraps any `Clock` whose durations are `Swift.Duration` and gives it one concrete instant type, so that instants
/// of different components can be stored and compared. The default is ``continuous``, which keeps counting while the
/// machine sleeps: a lease must not look alive because the laptop lid was closed. Tests pass a manual clock.
///
/// Instants are meaningful only within one process and one `LeaseClock`; they are never sent to a store.
public struct LeaseClock: Clock {
    /// A point in time on a ``LeaseClock``, counted from the moment that clock was made.
    public struct Instant: InstantProtocol {
        /// Time since the clock was made; negative for earlier instants.
        public let offset: Duration

        /// Makes the instant that lies `offset` after the clock's origin.
        public init(offset: Duration) {
            self.offset = offset
        }

        /// The instant that lies `duration` later.
        public func advanced(by duration: Duration) -> Instant {
            Instant(offset: Duration(attoseconds: offset.attoseconds + duration.attoseconds))
        }

        /// The time from this instant to `other`; negative when `other` is earlier.
        public func duration(to other: Instant) -> Duration {
            Duration(attoseconds: other.offset.attoseconds - offset.attoseconds)
        }

        /// Whether both are the same instant.
        public static func == (lhs: Instant, rhs: Instant) -> Bool {
            lhs.offset.attoseconds == rhs.offset.attoseconds
        }

        /// Whether `lhs` is earlier than `rhs`.
        public static func < (lhs: Instant, rhs: Instant) -> Bool {
            lhs.offset.attoseconds < rhs.offset.attoseconds
        }
    }

    private let readOffset: @Sendable () -> Duration
    private let sleepUntil: @Sendable (Duration, Duration?) async throws -> Void
    private let resolution: Duration
    /// Whether this is ``continuous``, whose instants are those of the shared `TimerThread`.
    let isContinuous: Bool
    /// The wall-clock time at offset zero, for a test's clock that moves the calendar, too.
    package var startTime: UnixTime?
    private static let longestSleep = Duration.seconds(365 * 86_400)

    /// Wraps a clock. Timers then sleep on it in tasks, which a busy process delays.
    ///
    /// - Parameters:
    ///   - base: The clock to read and to sleep on.
    ///   - origin: The instant that becomes offset zero; the current one if `nil`.
    public init<Base: Clock>(_ base: Base, origin: Base.Instant? = nil) where Base.Duration == Duration {
        let origin = origin ?? base.now
        readOffset = { origin.duration(to: base.now) }
        sleepUntil = { offset, tolerance in
            try await base.sleep(until: origin.advanced(by: offset), tolerance: tolerance)
        }
        resolution = base.minimumResolution
        isContinuous = false
    }

    private init(continuous thread: TimerThread) {
        readOffset = { thread.now.offset }
        sleepUntil = { offset, _ in try await thread.sleep(until: Instant(offset: offset)) }
        resolution = ContinuousClock().minimumResolution
        isContinuous = true
    }

    /// Counts as `ContinuousClock` does, with one origin for the whole process. Its timers have a thread of their own,
    /// so busy thread pools do not delay them.
    public static let continuous = LeaseClock(continuous: .shared)

    /// The current instant.
    public var now: Instant { Instant(offset: readOffset()) }

    /// The wall clock that moves with this clock: the system's, unless it has a ``startTime``.
    package var wallClock: WallClock {
        guard let startTime else { return .system }
        var wallClock = WallClock {
            UnixTime(
                microseconds: Int64(clamping: Int128(startTime.microseconds) + Int128(now.offset.wholeMicroseconds))
            )
        }
        wallClock.canStep = false
        return wallClock
    }

    /// The smallest step this clock can tell apart.
    public var minimumResolution: Duration { resolution }

    /// Suspends until `deadline`; throws `CancellationError` as soon as the task is cancelled.
    public func sleep(until deadline: Instant, tolerance: Duration? = nil) async throws {
        // In steps: clocks of the standard library trap on instants that are some hundred years away ("for ever").
        while true {
            let step = now.advanced(by: Self.longestSleep)
            guard step < deadline else { break }
            try await sleepUntil(step.offset, tolerance)
        }
        try await sleepUntil(deadline.offset, tolerance)
    }
}
