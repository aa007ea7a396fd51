import DistributedLocksTesting
import Foundation

@testable import DistributedLocks

/// A random deployment that gives a job another zone or spelling. Its calendar is Foundation's, and not the library's.
struct ScheduleChange: CustomStringConvertible {
    /// How a program writes a schedule.
    enum Spelling: Equatable {
        /// `each:` in a zone. For a service, with the local time of the job's first instant.
        case calendar(zone: String)
        /// `per:` a day or a week, `from:` the job's first instant.
        case fixed
    }

    /// Several pairs change to daylight saving time together, so that a job can keep its instants across that.
    private static let zones = [
        "UTC", "Europe/Berlin", "Europe/London", "Europe/Helsinki", "America/New_York", "America/Los_Angeles",
        "Asia/Tokyo", "Asia/Kolkata", "Pacific/Auckland",
    ]
    /// Two ordinary weeks, and the days before Europe and America change their clocks.
    private static let firstDays = [(6, 1), (1, 10), (3, 25), (10, 28), (3, 11), (11, 4)]
    private static let instantCount = 6

    let period: CalendarPeriod
    let guarantee: OnceGuarantee
    let old: Spelling
    let new: Spelling
    /// When the job is meant to run, before and after the change.
    let instants: [UnixTime]
    /// The new schedule starts then. That can be on the job's first day.
    let deployment: UnixTime
    /// Until then, both schedules are in use.
    let endOfOld: UnixTime
    /// Whether the new schedule finds a mark without the end of its period, as 0.5.0 and earlier wrote it.
    let hasOlderMark: Bool

    init(hour: Int, using random: inout SeededGenerator) {
        func choose<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &random)] }
        period = choose([.day, .day, .day, .day, .week, .month])
        guarantee = choose([.atMostOnce, .atLeastOnce])
        let zone = choose(Self.zones)
        let fixed: [Spelling] = period == .month ? [] : [.fixed, .fixed]
        let pair = [.calendar(zone: zone), choose(Self.zones.filter { $0 != zone }.map(Spelling.calendar) + fixed)]
        let isReversed = choose([false, true])
        old = pair[isReversed ? 1 : 0]
        new = pair[isReversed ? 0 : 1]
        instants = Self.instants(of: period, hour: hour, zone: zone, from: choose(Self.firstDays))
        let step = period.length / 24
        deployment = instants[0].adding(step * Int.random(in: 0..<60, using: &random) + .seconds(600))
        endOfOld = deployment.adding(step * choose([0, 1, 24, 36]))
        hasOlderMark = choose([false, false, true])
    }

    var description: String {
        "\(period), \(guarantee): \(old) to \(new), from \(instants[0]), deployed \(deployment) to \(endOfOld)"
            + (hasOlderMark ? ", older mark" : "")
    }

    /// Whether the clocks change between two daily instants.
    var crossesDaylightSaving: Bool {
        period == .day && zip(instants, instants.dropFirst()).contains { $1.age(of: $0) != period.length }
    }

    /// Whether a service in this spelling is due at exactly the job's instants.
    func keepsInstants(_ spelling: Spelling) -> Bool {
        guard case .calendar(let zone) = spelling else {
            return instants == instants.indices.map { instants[0].adding(period.length * $0) }
        }
        let time = timeOfDay(in: zone)
        let calendar = Self.calendar(in: zone)
        return instants.allSatisfy { instant in
            // The first of two equal times is the one that counts.
            let hourBefore = instant.adding(.seconds(-3_600))
            return calendar.isDate(instant.date, inSameDayAs: periodStart(around: instant, spelling).date)
                && Self.timeOfDay(of: instant, in: zone) == time && Self.timeOfDay(of: hourBefore, in: zone) != time
        }
    }

    /// Whether each instant lies in a period of its own. Otherwise even a fixed schedule skips a start.
    func separatesInstants(_ spelling: Spelling) -> Bool {
        Set(instants.map { periodStart(around: $0, spelling) }).count == instants.count
    }

    func periodStart(around time: UnixTime, _ spelling: Spelling) -> UnixTime {
        guard case .calendar(let zone) = spelling else {
            let elapsed = Duration.microseconds(time.microseconds - instants[0].microseconds)
            return instants[0].adding(period.length * Int((elapsed / period.length).rounded(.down)))
        }
        let interval = Self.calendar(in: zone).dateInterval(of: period.component, for: time.date)
        return UnixTime(interval?.start ?? .distantPast)
    }

    /// The local time of the job's first instant.
    func timeOfDay(in zone: String) -> TimeOfDay { Self.timeOfDay(of: instants[0], in: zone) }

    private static func timeOfDay(of time: UnixTime, in zone: String) -> TimeOfDay {
        let calendar = calendar(in: zone)
        return TimeOfDay(
            hour: calendar.component(.hour, from: time.date),
            minute: calendar.component(.minute, from: time.date)
        )
    }

    /// The hour on the first day of successive periods.
    private static func instants(
        of period: CalendarPeriod,
        hour: Int,
        zone: String,
        from firstDay: (month: Int, day: Int)
    ) -> [UnixTime] {
        let calendar = calendar(in: zone)
        var date = calendar.date(from: DateComponents(year: 2_027, month: firstDay.month, day: firstDay.day))
        return (0..<instantCount).map { _ in
            let interval = calendar.dateInterval(of: period.component, for: date ?? .distantPast)
            date = interval?.end
            var components = calendar.dateComponents([.year, .month, .day], from: interval?.start ?? .distantPast)
            components.hour = hour
            return UnixTime(calendar.date(from: components) ?? .distantPast)
        }
    }

    private static func calendar(in zone: String) -> Calendar {
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = TimeZone(identifier: zone) ?? .gmt
        calendar.firstWeekday = 2
        return calendar
    }
}

extension CalendarPeriod {
    fileprivate var component: Calendar.Component {
        switch self {
        case .hour: .hour
        case .day: .day
        case .week: .weekOfYear
        case .month: .month
        }
    }
}

extension UnixTime {
    fileprivate init(_ date: Date) {
        self.init(microseconds: Int64(date.timeIntervalSince1970) * 1_000_000)
    }

    fileprivate var date: Date { Date(timeIntervalSince1970: Double(microseconds / 1_000_000)) }

    func adding(_ time: Duration) -> UnixTime {
        UnixTime(microseconds: microseconds + time.components.seconds * 1_000_000)
    }
}
