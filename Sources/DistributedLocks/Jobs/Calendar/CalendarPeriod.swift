/// A period of the calendar in a time zone; see ``DistributedLock/once(each:zone:guarantee:timeout:_:)-3e33j``.
@nonexhaustive
public enum CalendarPeriod: String, Hashable, Sendable, CaseIterable {
    /// An hour. The hour that repeats when daylight saving time ends counts twice.
    case hour
    /// A day from midnight, also if it has 23 or 25 hours.
    case day
    /// A week from Monday.
    case week
    /// A month from its first day.
    case month

    /// The usual length of the longest such period.
    var length: Duration {
        switch self {
        case .hour: .seconds(3_600)
        case .day: .seconds(CivilDate.secondsPerDay)
        case .week: .seconds(7 * CivilDate.secondsPerDay)
        case .month: .seconds(31 * CivilDate.secondsPerDay)
        }
    }

    /// When the period around `time` begins. Both count seconds since 1970.
    func start(around time: Int64, in zone: ZoneRules) -> Int64 {
        var span = zone.span(at: time)
        let local = time + span.offset
        guard self != .hour else { return max(time - local.remainder(by: 3_600), span.start) }
        // The offset may have changed since midnight, and midnight itself may have been skipped or repeated.
        let midnight = firstMidnight(atLocal: local)
        while midnight - span.offset <= span.start {
            let before = zone.span(at: span.start - 1)
            guard span.start - 1 + before.offset >= midnight else { return span.start }
            span = before
        }
        return midnight - span.offset
    }

    /// The local time at which the first day of the period around a local time begins, even if the zone skips it.
    func firstMidnight(atLocal local: Int64) -> Int64 {
        var days = local.floored(by: CivilDate.secondsPerDay)
        switch self {
        case .hour, .day: break
        case .week: days -= (CivilDate.weekday(of: days) - 1).remainder(by: 7)
        case .month: days -= CivilDate(days: days).day - 1
        }
        return days * CivilDate.secondsPerDay
    }

    /// When the next period after `time` begins. It is found by bisection, so that both ends follow one rule.
    func end(around time: Int64, in zone: ZoneRules) -> Int64 {
        let present = start(around: time, in: zone)
        var inside = time
        // Two offsets of a zone differ by less than four days.
        var beyond = time + length.components.seconds + 4 * CivilDate.secondsPerDay
        while beyond - inside > 1 {
            let middle = inside + (beyond - inside) / 2
            if start(around: middle, in: zone) > present {
                beyond = middle
            } else {
                inside = middle
            }
        }
        return beyond
    }
}
