/// The period that a run of a job counts for, by the store's clock.
///
/// Compute dates from it, and not from this machine's clock, which can still show the previous period.
public struct JobPeriod: Hashable, Sendable {
    /// The first instant of the period. For a day, week or month it is midnight in the job's time zone.
    public let start: UnixTime
    /// The start of the next period.
    public let end: UnixTime

    /// Describes a period, for example in a test of a job's body.
    public init(start: UnixTime, end: UnixTime) {
        self.start = start
        self.end = end
    }

    var length: Duration { end.age(of: start) ?? .zero }

    /// Whether the lengths differ by at most an eighth, as those of months do.
    func isAboutAsLong(as other: JobPeriod) -> Bool {
        let longer = max(length, other.length)
        let shorter = min(length, other.length)
        return (longer - shorter) * 8 <= longer
    }

    /// Whether the overlap exceeds half of the longer period, so that it holds for at most one period of a schedule.
    func overlapsMost(of other: JobPeriod) -> Bool {
        let overlap = JobPeriod(start: max(start, other.start), end: min(end, other.end))
        return overlap.length * 2 > max(length, other.length)
    }
}

extension JobPeriod: CustomStringConvertible {
    /// For example `2026-11-27T00:00:00.000Z/2026-11-28T00:00:00.000Z` (an interval of ISO 8601).
    public var description: String { "\(start)/\(end)" }
}
