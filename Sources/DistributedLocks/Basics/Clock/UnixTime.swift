/// A wall-clock time in microseconds since 1970-01-01 00:00 UTC.
///
/// Shown to people ("held since") and used as the floor of fencing tokens. It never decides whether a lease is still
/// valid: wall clocks step, and those of two machines differ.
public struct UnixTime: Hashable, Comparable, Sendable {
    /// Microseconds since the epoch.
    public let microseconds: Int64

    /// Makes the time `microseconds` after the epoch.
    public init(microseconds: Int64) {
        self.microseconds = microseconds
    }

    /// Whether `lhs` is earlier than `rhs`.
    public static func < (lhs: UnixTime, rhs: UnixTime) -> Bool {
        lhs.microseconds < rhs.microseconds
    }
}

extension UnixTime {
    /// The time of a year, month, day, hour, minute and second in UTC; `nil` if one is out of range.
    package init?(civil parts: [Int64]) {
        let ranges: [ClosedRange<Int64>] = [0...9_999, 1...12, 1...31, 0...23, 0...59, 0...60]
        guard parts.elementsEqual(ranges, by: { $1.contains($0) }) else { return nil }
        let days = CivilDate(year: parts[0], month: parts[1], day: parts[2]).days
        self.init(microseconds: (((days * 24 + parts[3]) * 60 + parts[4]) * 60 + parts[5]) * 1_000_000)
    }

    /// Seconds since the epoch, rounded down.
    package var wholeSeconds: Int64 { microseconds.floored(by: 1_000_000) }

    /// How long ago `earlier` was at this time; `nil` if it is later, since wall clocks of two machines differ.
    package func age(of earlier: UnixTime) -> Duration? {
        guard earlier <= self else { return nil }
        // Other programs may have written any number; the difference may need more than 64 bits.
        return .microseconds(microseconds) - .microseconds(earlier.microseconds)
    }
}

extension UnixTime: CustomStringConvertible {
    /// For example `2026-01-31T12:00:00.123Z` (ISO 8601, in UTC).
    public var description: String { civilText(ofMilliseconds: milliseconds) + "Z" }

    /// For example `2026-01-31T13:00:00.123+01:00`.
    func text(minutesFromUTC offset: Int64) -> String {
        civilText(ofMilliseconds: milliseconds + offset * 60_000) + zoneText(minutesFromUTC: offset)
    }

    /// The same without seconds that are zero, for example `2026-01-31T13:00+01:00`.
    func shortText(minutesFromUTC offset: Int64) -> String {
        var text = civilText(ofMilliseconds: milliseconds + offset * 60_000)[...]
        if let zeros = [":00.000", ".000"].first(where: text.hasSuffix) { text.removeLast(zeros.count) }
        return text + zoneText(minutesFromUTC: offset)
    }

    private func zoneText(minutesFromUTC offset: Int64) -> String {
        "\(offset < 0 ? "-" : "+")\(padded(abs(offset) / 60, 2)):\(padded(abs(offset) % 60, 2))"
    }

    private var milliseconds: Int64 { microseconds.floored(by: 1_000) }

    private func civilText(ofMilliseconds milliseconds: Int64) -> String {
        let (days, ofDay) = (milliseconds.floored(by: 86_400_000), milliseconds.remainder(by: 86_400_000))
        let civil = CivilDate(days: days)
        let date = "\(padded(civil.year, 4))-\(padded(civil.month, 2))-\(padded(civil.day, 2))"
        let (hours, minutes) = (ofDay / 3_600_000, ofDay / 60_000 % 60)
        let seconds = "\(padded(ofDay / 1_000 % 60, 2)).\(padded(ofDay % 1_000, 3))"
        return "\(date)T\(padded(hours, 2)):\(padded(minutes, 2)):\(seconds)"
    }

    private func padded(_ number: Int64, _ width: Int) -> String {
        let digits = String(number)
        return String(repeating: "0", count: max(0, width - digits.count)) + digits
    }
}
