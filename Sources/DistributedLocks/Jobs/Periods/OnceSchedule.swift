/// The slots in which work runs.
package struct OnceSchedule: Hashable, Sendable {
    private enum Slots: Hashable, Sendable {
        /// Periods of equal length, in microseconds, as the marks have them. One of them begins at `start`.
        case periods(length: Int64, start: UnixTime)
        case calendar(CalendarPeriod, ZoneRules)
        case named(String)
    }

    private let slots: Slots
    /// How long the store has to keep the note of a run.
    let noteLifetime: Duration
    /// A start that is at most this many microseconds early counts for the slot that follows, since the clocks of
    /// machines differ a little.
    private var longestLead = 30_000_000 as Int64
    /// The microseconds by which each stored period is too short; see ``exact(_:)``.
    private var shortfall = 0 as Int64

    private static let periodLengths: ClosedRange<Duration> = .milliseconds(1) ... .seconds(5 * 365 * 86_400)
    private static let longestName = 256
    /// A job whose period has been made longer has to find its last run.
    private static let shortestLifetime = Duration.seconds(7 * 86_400)
    /// The length of a named slot is not known; two years are enough for one slot a year.
    static let namedSlotLifetime = Duration.seconds(2 * 366 * 86_400)

    /// Slots of `period` each, one of which begins at `start`.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for less than a millisecond or more than five years.
    package init(every period: Duration, from start: UnixTime = UnixTime(microseconds: 0)) throws(LockError) {
        guard Self.periodLengths.contains(period) else {
            throw .invalid("a period lasts from 1 ms to 1825 d, not \(period.shortText)")
        }
        // The division rounds a few lengths, such as 13 h, down by a microsecond. An exact one would move their periods,
        // and a job would then repeat a run that an earlier version has marked.
        let length = Int64(period / .microseconds(1))
        slots = .periods(length: length, start: start)
        shortfall = Int64(period.attoseconds / 1_000_000_000_000) - length
        noteLifetime = max(period * 2, Self.shortestLifetime)
    }

    /// The periods of the calendar in a time zone of the system's database.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for a zone that is not known.
    package init(each period: CalendarPeriod, zone: String) throws(LockError) {
        slots = .calendar(period, try ZoneDatabase.system.rules(of: zone))
        noteLifetime = max(period.length * 2, Self.shortestLifetime)
    }

    /// The slot of this name.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for a name that is empty, longer than 256 bytes, or has more than one line.
    package init(named name: String) throws(LockError) {
        guard !name.isEmpty, name.utf8.count <= Self.longestName, !name.utf8.contains(UInt8(ascii: "\n")) else {
            throw .invalid("the name of a slot is one line of 1 to \(Self.longestName) bytes")
        }
        slots = .named(name)
        noteLifetime = Self.namedSlotLifetime
    }

    /// Whether the slot is a name, and no period.
    package var isNamed: Bool { if case .named = slots { true } else { false } }

    /// The time zone of the periods.
    var zone: ZoneRules { if case .calendar(_, let zone) = slots { zone } else { .utc } }

    /// The same slots, for a caller that waits by the store's clock and so is never early.
    package var withoutLead: OnceSchedule {
        var schedule = self
        schedule.longestLead = 0
        return schedule
    }

    /// The slot for work that begins at a time of the store. It is the next one if that begins within 1 % of a period,
    /// and within the longest lead.
    func slot(at time: UnixTime) -> OnceSlot {
        switch slots {
        case .named(let name): return .named(name)
        case .periods(let length, let start):
            let beginning = beginning(at: time, every: length, from: start)
            return .period(UnixTime(microseconds: Int64(clamping: beginning)))
        case .calendar(let period, let zone):
            let start = Int128(period.start(around: countedSecond(time), in: zone)) * 1_000_000
            return .period(UnixTime(microseconds: Int64(clamping: start)))
        }
    }

    /// The start and the end of ``slot(at:)``; `nil` for a named slot.
    func period(at time: UnixTime) -> JobPeriod? {
        guard case .period(let start) = slot(at: time) else { return nil }
        let microsecondsLeft = timeLeft(at: time).attoseconds / 1_000_000_000_000
        let end = Int128(time.microseconds) + microsecondsLeft
        return JobPeriod(
            start: start,
            end: UnixTime(microseconds: Int64(clamping: end)),
            secondsFromUTC: zone.offset(at: start)
        )
    }

    /// A period as its work is told it. Stored periods that are too short have drifted since their first one, so that
    /// those of whole hours begin up to 0.8 s early, and midnight would be told as yesterday.
    func exact(_ period: JobPeriod) -> JobPeriod {
        guard shortfall > 0, case .periods(let length, let start) = slots else { return period }
        let count = (Int128(period.start.microseconds) - Int128(start.microseconds)) / Int128(length)
        let drift = count * Int128(shortfall)
        // Work waits for the exact start, which must lie well within the stored period.
        guard drift >= 0, drift * 2 < Int128(length) else { return period }
        return JobPeriod(
            start: UnixTime(microseconds: Int64(clamping: Int128(period.start.microseconds) + drift)),
            end: UnixTime(microseconds: Int64(clamping: Int128(period.end.microseconds) + drift + Int128(shortfall)))
        )
    }

    /// A time in ISO 8601, with the offset of the schedule's zone, so that the text shows the local date.
    package func localText(of time: UnixTime) -> String {
        time.text(minutesFromUTC: zone.offset(at: time) / 60)
    }

    /// How long after `time` its ``slot(at:)`` ends. A named slot lasts while it is remembered.
    func timeLeft(at time: UnixTime) -> Duration {
        switch slots {
        case .named: return noteLifetime
        case .periods(let length, let start):
            let end = beginning(at: time, every: length, from: start) + Int128(length)
            return .microseconds(Int64(end - Int128(time.microseconds)))
        case .calendar(let period, let zone):
            let end = period.end(around: countedSecond(time), in: zone)
            return .seconds(end) - .microseconds(time.microseconds)
        }
    }

    private func beginning(at time: UnixTime, every length: Int64, from start: UnixTime) -> Int128 {
        // More bits than those of a time: neither the difference nor the beginning overflows.
        let counted = Int128(time.microseconds) + Int128(min(length / 100, longestLead))
        let elapsed = counted - Int128(start.microseconds)
        let sinceBeginning = (elapsed % Int128(length) + Int128(length)) % Int128(length)
        return counted - sinceBeginning
    }

    private func countedSecond(_ time: UnixTime) -> Int64 {
        time.microseconds.floored(by: 1_000_000) + longestLead / 1_000_000
    }
}
