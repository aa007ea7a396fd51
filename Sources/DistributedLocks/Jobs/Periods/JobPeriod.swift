/// The period that a run of a job counts for, by the store's clock.
///
/// Compute dates from it, and not from this machine's clock, which can show the previous period, or the next one during
/// a late run. Two periods are equal if they have the same start and end, whatever their zones.
public struct JobPeriod: Sendable {
    /// The first instant of the period. For a day, week or month it is midnight in the job's time zone.
    public let start: UnixTime
    /// The start of the next period.
    public let end: UnixTime
    /// The offset of the job's time zone at ``start``.
    let secondsFromUTC: Int64

    /// Describes a period whose date is that of UTC, for example in a test of a job's body.
    public init(start: UnixTime, end: UnixTime) {
        self.init(start: start, end: end, secondsFromUTC: 0)
    }

    /// Describes a period whose date is that of a time zone, for example in a test of a job's body.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for a zone that is not in the system's time zone database.
    public init(start: UnixTime, end: UnixTime, zone: String) throws(LockError) {
        let offset = try ZoneDatabase.system.rules(of: zone).offset(at: start)
        self.init(start: start, end: end, secondsFromUTC: offset)
    }

    init(start: UnixTime, end: UnixTime, secondsFromUTC: Int64) {
        self.start = start
        self.end = end
        self.secondsFromUTC = secondsFromUTC
    }

    /// The year of ``start`` in the job's time zone. For periods of equal length, that zone is UTC.
    public var year: Int { Int(date.year) }

    /// The month of ``start`` in the job's time zone, from 1 to 12.
    public var month: Int { Int(date.month) }

    /// The day of the month of ``start`` in the job's time zone, from 1.
    public var day: Int { Int(date.day) }

    private var date: CivilDate {
        let localSeconds = start.microseconds.floored(by: 1_000_000) + secondsFromUTC
        return CivilDate(days: localSeconds.floored(by: CivilDate.secondsPerDay))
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

extension JobPeriod: Hashable {
    /// Whether the periods have the same start and end.
    public static func == (lhs: JobPeriod, rhs: JobPeriod) -> Bool {
        lhs.start == rhs.start && lhs.end == rhs.end
    }

    /// Hashes the start and the end.
    public func hash(into hasher: inout Hasher) {
        hasher.combine(start)
        hasher.combine(end)
    }
}

extension JobPeriod: CustomStringConvertible {
    /// For example `2026-11-27T00:00:00.000Z/2026-11-28T00:00:00.000Z` (an interval of ISO 8601).
    public var description: String { "\(start)/\(end)" }
}
