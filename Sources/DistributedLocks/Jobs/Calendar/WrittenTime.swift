/// A date or a time as a user writes it, in ISO 8601: `2027-01-07`, `2027-01-07T03:00` or `2027-01-07T03:00:00.000+01:00`.
struct WrittenTime: Hashable, Sendable {
    /// What the clocks show, counted as if they showed UTC.
    private let local: UnixTime
    /// `nil` if the text has no offset.
    private let secondsFromUTC: Int64?
    /// Whether the text has no time of day.
    let isDate: Bool
    /// The year, the month and the day.
    let dateParts: [Int]

    /// `nil` for any other text, and for a date that does not exist.
    init?(_ text: String) {
        var rest = text[...]
        func take(_ signs: String) -> Character? {
            rest.first.flatMap { signs.contains($0) ? rest.removeFirst() : nil }
        }
        func number(_ width: Int, after signs: String? = nil) -> Int64? {
            if let signs, take(signs) == nil { return nil }
            let digits = rest.prefix(width)
            rest = rest.dropFirst(width)
            return digits.count == width && digits.allSatisfy(\.isNumber) ? Int64(digits) : nil
        }

        guard let year = number(4), let month = number(2, after: "-"), let day = number(2, after: "-") else {
            return nil
        }
        let isDate = rest.isEmpty
        guard let hour = isDate ? 0 : number(2, after: "T "), let minute = isDate ? 0 : number(2, after: ":"),
            let second = rest.first == ":" ? number(2, after: ":") : 0
        else { return nil }
        var microseconds: Int64? = 0
        if take(".") != nil {
            let digits = rest.prefix(while: \.isNumber)
            rest = rest.dropFirst(digits.count)
            microseconds = Int64((digits + "000000").prefix(6))
        }
        if let sign = take("+-") {
            guard let hours = number(2), let minutes = number(2, after: ":") else { return nil }
            secondsFromUTC = (hours * 3_600 + minutes * 60) * (sign == "-" ? -1 : 1)
        } else {
            secondsFromUTC = take("Z").map { _ in 0 }
        }
        let date = CivilDate(year: year, month: month, day: day)
        guard rest.isEmpty, let microseconds, let time = UnixTime(civil: [year, month, day, hour, minute, second]),
            CivilDate(days: date.days) == date
        else { return nil }
        local = UnixTime(microseconds: time.microseconds + microseconds)
        self.isDate = isDate
        dateParts = [year, month, day].map { Int($0) }
    }

    /// The instant. Without an offset, a time that the zone repeats is the first one, and one that it skips is the end
    /// of the gap.
    func time(in zone: ZoneRules) -> UnixTime {
        let seconds = local.wholeSeconds
        let around = seconds - 2 * CivilDate.secondsPerDay...seconds + 2 * CivilDate.secondsPerDay
        let instant = secondsFromUTC.map { seconds - $0 } ?? zone.firstTime(reachingLocal: seconds, in: around)
        return UnixTime(microseconds: local.microseconds + ((instant ?? seconds) - seconds) * 1_000_000)
    }
}
