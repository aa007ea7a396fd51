/// Limits the warnings about missed periods, so that very short periods do not flood the log: a value without I/O.
///
/// It is a token bucket. Gaps that find it empty are merged into the next warning.
struct GapWarnings: Sendable {
    private static let burst = 20
    private static let refillInterval = Duration.seconds(60)

    /// When the bucket is full again; `nil` if it has never been used.
    private var fullAt: LeaseClock.Instant?
    private var unreported: MissedPeriods.Gap?

    mutating func add(_ gap: MissedPeriods.Gap) {
        guard let earlier = unreported else {
            unreported = gap
            return
        }
        let span = JobPeriod(start: min(earlier.span.start, gap.span.start), end: max(earlier.span.end, gap.span.end))
        unreported = MissedPeriods.Gap(span: span, count: Int(clamping: Int128(earlier.count) + Int128(gap.count)))
    }

    /// The gap to warn about now, if there is one and the limit allows it.
    mutating func next(at now: LeaseClock.Instant) -> MissedPeriods.Gap? {
        guard unreported != nil else { return nil }
        let refilled = max(fullAt ?? now, now).advanced(by: Self.refillInterval)
        guard now.duration(to: refilled) <= Self.refillInterval * Self.burst else { return nil }
        fullAt = refilled
        return unreported.take()
    }
}
