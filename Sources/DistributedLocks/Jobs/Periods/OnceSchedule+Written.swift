extension OnceSchedule {
    /// The rerun of a period that a user has written, or else of the present slot.
    ///
    /// - Throws: As ``period(written:)``.
    package func rerun(of period: String?) throws(LockError) -> OnceMarker.Rerun {
        guard let period else { return .present }
        return .period(try self.period(written: period))
    }

    /// The period that a user names by a date or a time in the job's zone.
    ///
    /// A date means the period that begins on that day, and else the one around it.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for any other text, for a date of several periods, and for a named slot.
    func period(written text: String) throws(LockError) -> JobPeriod {
        guard let written = WrittenTime(text.withoutUnseenEnds) else {
            throw .invalid(
                "the period \(excerpt(text).debugDescription) is no date or time, such as 2027-01-07 or 2027-01-07T03:00"
            )
        }
        let time = written.time(in: zone)
        // The start of a period is shown in milliseconds, rounded down.
        guard let around = withoutLead.period(at: UnixTime(microseconds: time.microseconds + 999)) else {
            throw .invalid("a named slot has no period")
        }
        guard written.isDate else { return around }
        // A day that loses hours to daylight saving time is still longer.
        guard around.length > .seconds(20 * 3_600) else {
            throw .invalid("the job has several periods on \(excerpt(text)); add a time, as in 2027-01-07T03:00")
        }
        guard exact(around).start < time, let next = withoutLead.period(at: around.end) else { return around }
        let start = exact(next)
        return [start.year, start.month, start.day] == written.dateParts ? next : around
    }
}
