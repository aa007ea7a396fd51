/// A time on the clocks of a time zone, such as 03:00; see ``PeriodicJobService``.
public struct TimeOfDay: Hashable, Sendable {
    /// From 0 to 23.
    public let hour: Int
    /// From 0 to 59.
    public let minute: Int

    /// Describes a time. A job refuses one that is out of range.
    public init(hour: Int, minute: Int = 0) {
        self.hour = hour
        self.minute = minute
    }

    /// The seconds since midnight on a day without a change of the offset.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for an hour or a minute that is out of range.
    func secondsSinceMidnight() throws(LockError) -> Int64 {
        guard (0..<24).contains(hour), (0..<60).contains(minute) else {
            throw .invalid(
                "a time of day has an hour from 0 to 23 and a minute from 0 to 59, not \(hour) and \(minute)"
            )
        }
        return Int64(hour * 3_600 + minute * 60)
    }
}
