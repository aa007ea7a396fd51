import DistributedLocks

/// The fields of a `once`. The library checks the zone, the length of a period and the name of a slot.
struct OnceRequest: Sendable {
    enum Slots: Equatable, Sendable {
        case calendar(CalendarPeriod, zone: String)
        case periods(Duration, from: UnixTime)
        case named(String)
    }

    let lock: ExclusiveRequest
    let slots: Slots
    let guarantee: OnceGuarantee
    /// `nil` for the default of the job.
    let timeout: Duration?
    private let hasNoTimeout: Bool
    private let isRerun: Bool
    /// The period of a rerun.
    private let period: String?
    let holdAtMost: Duration?

    init(_ fields: inout RequestFields) throws(LockError) {
        lock = try ExclusiveRequest(&fields)
        slots = try Self.readSlots(&fields)
        guarantee = try Self.readGuarantee(&fields)
        timeout = try fields.duration("timeout_seconds")
        hasNoTimeout = try fields.flag("no_timeout") ?? false
        isRerun = try fields.flag("rerun") ?? false
        period = try fields.string("period")
        holdAtMost = try fields.positiveDuration("hold_at_most_seconds")
        if hasNoTimeout, timeout != nil { throw .invalid(#""no_timeout" and "timeout_seconds" contradict each other"#) }
        if period != nil, !isRerun { throw .invalid(#""period" needs "rerun""#) }
    }

    func makeMarker(of lock: DistributedLock, _ schedule: OnceSchedule) throws(LockError) -> OnceMarker {
        try OnceMarker(lock, schedule, guarantee, rerun: isRerun ? schedule.rerun(of: period) : nil)
    }

    /// How long the job waits for its lock; `nil` for no limit.
    func timeout(for marker: OnceMarker) -> Duration? { hasNoTimeout ? nil : timeout ?? marker.defaultTimeout }

    /// Reads the system's time zone database for a period of the calendar.
    func makeSchedule() throws(LockError) -> OnceSchedule {
        switch slots {
        case .calendar(let period, let zone): try OnceSchedule(each: period, zone: zone)
        case .periods(let length, let start): try OnceSchedule(every: length, from: start)
        case .named(let name): try OnceSchedule(named: name)
        }
    }

    private static func readSlots(_ fields: inout RequestFields) throws(LockError) -> Slots {
        let each = try fields.string("each")
        let zone = try fields.string("zone")
        let length = try fields.duration("per_seconds")
        let start = try fields.time("from_seconds")
        let name = try fields.string("slot")
        if zone != nil, each == nil { throw .invalid(#""zone" needs "each""#) }
        if start != nil, length == nil { throw .invalid(#""from_seconds" needs "per_seconds""#) }
        switch (each, length, name) {
        case (let each?, nil, nil):
            guard let period = CalendarPeriod(rawValue: each) else {
                throw .invalid(#""each" must be hour, day, week or month"#)
            }
            return .calendar(period, zone: zone ?? "UTC")
        case (nil, let length?, nil):
            return .periods(length, from: start ?? UnixTime(microseconds: 0))
        case (nil, nil, let name?):
            return .named(name)
        default:
            throw .invalid(#"a job needs exactly one of "each", "per_seconds" and "slot""#)
        }
    }

    private static func readGuarantee(_ fields: inout RequestFields) throws(LockError) -> OnceGuarantee {
        switch try fields.string("guarantee") {
        case nil, "at_most_once": return .atMostOnce
        case "at_least_once": return .atLeastOnce
        default: throw .invalid(#""guarantee" must be at_most_once or at_least_once"#)
        }
    }
}
