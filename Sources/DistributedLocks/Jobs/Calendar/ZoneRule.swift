/// The yearly rule at the end of a TZif file, such as `CET-1CEST,M3.5.0,M10.5.0/3`
/// (https://www.rfc-editor.org/rfc/rfc9636, section 3.3).
struct ZoneRule: Hashable, Sendable {
    private enum Day: Hashable, Sendable {
        /// `Jn`: from 1 to 365, without 29 February.
        case julian(Int64)
        /// `n`: from 0 to 365.
        case ordinal(Int64)
        /// `Mm.w.d`; week 5 is the last one.
        case weekday(month: Int64, week: Int64, weekday: Int64)

        /// The days since 1970-01-01.
        func days(in year: Int64) -> Int64 {
            func first(of month: Int64) -> Int64 { CivilDate(year: year, month: month, day: 1).days }
            switch self {
            case .julian(let day): return day < 60 ? first(of: 1) + day - 1 : first(of: 3) + day - 60
            case .ordinal(let day): return first(of: 1) + day
            case .weekday(let month, let week, let weekday):
                let start = first(of: month)
                let days = start + (weekday - CivilDate.weekday(of: start)).remainder(by: 7) + 7 * (week - 1)
                return CivilDate(days: days).month == month ? days : days - 7
            }
        }
    }

    /// A yearly change of the offset.
    private struct Change: Hashable, Sendable {
        let day: Day
        /// The seconds from midnight UTC of that day.
        let time: Int64
        let offset: Int64
    }

    private let standardOffset: Int64
    private var changes: [Change] = []

    func span(at time: Int64) -> ZoneRules.Span {
        let year = CivilDate(days: time.floored(by: CivilDate.secondsPerDay)).year
        var latest = ZoneRules.Span(start: .min, offset: standardOffset)
        // A change may be up to a week away from its day, and so in another year.
        for year in (year - 2)...(year + 1) {
            for change in changes {
                let start = change.day.days(in: year) * CivilDate.secondsPerDay + change.time
                if start <= time, start >= latest.start { latest = ZoneRules.Span(start: start, offset: change.offset) }
            }
        }
        return latest
    }

    /// Reads a rule; `nil` for any other text.
    init?(_ text: ArraySlice<UInt8>) {
        var reader = Reader(rest: text)
        // The text counts westwards.
        guard reader.skipName(), let standard = reader.time().map(-) else { return nil }
        standardOffset = standard
        if reader.rest.isEmpty { return }
        guard reader.skipName(),
            let summer = reader.rest.first == UInt8(ascii: ",") ? standard + 3_600 : reader.time().map(-),
            let begin = reader.change(from: standard, to: summer), let end = reader.change(from: summer, to: standard),
            reader.rest.isEmpty
        else { return nil }
        changes = [begin, end]
    }

    private struct Reader {
        var rest: ArraySlice<UInt8>

        mutating func skip(_ sign: Unicode.Scalar) -> Bool {
            guard rest.first == UInt8(ascii: sign) else { return false }
            rest = rest.dropFirst()
            return true
        }

        mutating func skipName() -> Bool {
            guard !skip("<") else {
                rest = rest.drop { $0 != UInt8(ascii: ">") }
                return skip(">")
            }
            let name = rest.prefix { Unicode.Scalar($0).properties.isAlphabetic }
            rest = rest.dropFirst(name.count)
            return !name.isEmpty
        }

        mutating func number(_ range: ClosedRange<Int64>) -> Int64? {
            let digits = rest.prefix { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
            rest = rest.dropFirst(digits.count)
            return Int64(String(decoding: digits, as: UTF8.self)).flatMap { range.contains($0) ? $0 : nil }
        }

        /// `[+-]hh[:mm[:ss]]` in seconds.
        mutating func time() -> Int64? {
            let isNegative = !skip("+") && skip("-")
            guard let hours = number(0...167), let minutes = skip(":") ? number(0...59) : 0,
                let seconds = skip(":") ? number(0...59) : 0
            else { return nil }
            return (hours * 3_600 + minutes * 60 + seconds) * (isNegative ? -1 : 1)
        }

        /// `,day[/time]`, in the local time before the change.
        mutating func change(from before: Int64, to after: Int64) -> Change? {
            guard skip(","), let day = day(), let time = skip("/") ? time() : 7_200 else { return nil }
            return Change(day: day, time: time - before, offset: after)
        }

        private mutating func day() -> Day? {
            if skip("J") { return number(1...365).map(Day.julian) }
            guard skip("M") else { return number(0...365).map(Day.ordinal) }
            guard let month = number(1...12), skip("."), let week = number(1...5), skip("."),
                let weekday = number(0...6)
            else { return nil }
            return .weekday(month: month, week: week, weekday: weekday)
        }
    }
}
