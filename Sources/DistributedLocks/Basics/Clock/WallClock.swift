import SystemCLibrary

/// A source of wall-clock times; injected so that tests own it.
public struct WallClock: Sendable {
    private let read: @Sendable () -> UnixTime
    /// `false` for a test's clock that moves only with its ``LeaseClock``.
    var canStep = true

    /// Wraps a function that returns the current time.
    public init(_ read: @escaping @Sendable () -> UnixTime) {
        self.read = read
    }

    /// The current time.
    public var now: UnixTime { read() }

    /// The system's real-time clock.
    public static let system = WallClock {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return UnixTime(microseconds: Int64(time.tv_sec) * 1_000_000 + Int64(time.tv_nsec) / 1_000)
    }
}
