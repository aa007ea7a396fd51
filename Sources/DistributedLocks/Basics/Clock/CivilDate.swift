/// A day of the Gregorian calendar.
///
/// The conversions count in years that begin in March: H. Hinnant, "chrono-compatible low-level date algorithms",
/// https://howardhinnant.github.io/date_algorithms.html.
struct CivilDate: Hashable, Sendable {
    var year: Int64
    /// From 1 to 12.
    var month: Int64
    /// From 1.
    var day: Int64

    static let secondsPerDay: Int64 = 86_400

    /// The days since 1970-01-01.
    var days: Int64 {
        let year = year - (month <= 2 ? 1 : 0)
        let yearOfEra = year.remainder(by: 400)
        let dayOfYear = (153 * (month > 2 ? month - 3 : month + 9) + 2) / 5 + day - 1
        return year.floored(by: 400) * 146_097 + yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear - 719_468
    }

    /// The day of the week of a day since 1970-01-01: 0 for Sunday, 1 for Monday.
    static func weekday(of days: Int64) -> Int64 { (days + 4).remainder(by: 7) }
}

extension CivilDate {
    /// The date so many days after 1970-01-01.
    init(days: Int64) {
        let shifted = days + 719_468
        let dayOfEra = shifted.remainder(by: 146_097)
        let yearOfEra = (dayOfEra - dayOfEra / 1_460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let fromMarch = (5 * dayOfYear + 2) / 153
        day = dayOfYear - (153 * fromMarch + 2) / 5 + 1
        month = fromMarch >= 10 ? fromMarch - 9 : fromMarch + 3
        year = yearOfEra + shifted.floored(by: 146_097) * 400 + (fromMarch >= 10 ? 1 : 0)
    }
}

extension Int64 {
    /// The quotient, rounded down.
    func floored(by divisor: Int64) -> Int64 {
        self / divisor - (self % divisor < 0 ? 1 : 0)
    }

    /// The remainder of ``floored(by:)``; never negative.
    func remainder(by divisor: Int64) -> Int64 {
        self % divisor + (self % divisor < 0 ? divisor : 0)
    }
}
