import DistributedLocks

/// Decides what the owner hears about one hold: a value without I/O.
///
/// ```
/// granted ──▶ held ──▶ lost ──▶ released
///    │        ↻ renewed     at hold-at-most
///    └──▶ refused
/// ```
///
/// A loss is final, but releases nothing: the owner's work may still run. Only `hold-at-most` does.
struct HoldMachine {
    enum Effect: Equatable {
        case reportHeld(ServeEvent.Deadline?)
        case reportRenewed(ServeEvent.Deadline)
        case reportLost(LossReason)
        /// The locks were lost before the owner had them.
        case refuse(LossReason)
        case release
    }

    private enum Phase {
        case granted
        case held(ServeEvent.Deadline?)
        case lost
        case over
    }

    private var phase = Phase.granted
    private let limit: LeaseClock.Instant?
    /// When the owner has to stop, before `limit`.
    private let limitWarning: LeaseClock.Instant?
    private var leaseEnd: LeaseClock.Instant?
    /// When the owner has to stop. Only a renewal moves it, so that its margin does not shrink during an outage.
    private var workEnd: LeaseClock.Instant?
    /// When to call ``update(state:validUntil:owner:at:)`` again. A loss of a lease needs a call too.
    private(set) var nextUpdate: LeaseClock.Instant?

    init(holdAtMost: Duration?, at now: LeaseClock.Instant) {
        limit = holdAtMost.map(now.advanced(by:))
        limitWarning = limit.flatMap { LossPlan(start: now, holdLimit: $0).nextWake }
        workEnd = limitWarning
    }

    /// How much of `holdAtMost` the work may use. The rest is its time to stop.
    static func workTime(holdAtMost: Duration) -> Duration {
        let start = LeaseClock.Instant(offset: .zero)
        return Self(holdAtMost: holdAtMost, at: start).limitWarning?.offset ?? holdAtMost
    }

    mutating func update(
        state: LeaseState,
        validUntil: LeaseClock.Instant?,
        owner: OwnerClock,
        at now: LeaseClock.Instant
    ) -> Effect? {
        switch phase {
        case .over: return nil
        case .lost: return releaseIfDue(at: now)
        case .granted, .held: break
        }
        if case .lost(let reason) = state { return lose(reason) }
        if let validUntil, validUntil != leaseEnd { leaseChanged(to: validUntil, at: now) }
        guard let workEnd else { return promise(nil) }
        let reason: LossReason = workEnd == limitWarning ? .heldTooLong : .expired
        guard now < workEnd else { return lose(reason) }
        nextUpdate = reason == .expired ? LossPlan.nextUpdate(validUntil: workEnd, at: now) : workEnd
        return promise(ServeEvent.Deadline(seconds: owner.seconds(at: workEnd), reason: reason))
    }

    /// `dlock run` takes a third of what is left when a renewal fails. A fifth of a fresh lease is about the same.
    private mutating func leaseChanged(to end: LeaseClock.Instant, at now: LeaseClock.Instant) {
        let margin = min(LossPlan.grace, now.duration(to: end) / 5)
        let warning = end.advanced(by: .zero - margin)
        leaseEnd = end
        workEnd = min(warning, limitWarning ?? warning)
    }

    private mutating func promise(_ deadline: ServeEvent.Deadline?) -> Effect? {
        guard case .held(let promised) = phase else {
            phase = .held(deadline)
            return .reportHeld(deadline)
        }
        guard let deadline, let promised, deadline.seconds > promised.seconds else { return nil }
        phase = .held(deadline)
        return .reportRenewed(deadline)
    }

    private mutating func lose(_ reason: LossReason) -> Effect {
        guard case .held = phase else {
            phase = .over
            return .refuse(reason)
        }
        phase = .lost
        nextUpdate = limit
        return .reportLost(reason)
    }

    private mutating func releaseIfDue(at now: LeaseClock.Instant) -> Effect? {
        guard let limit, limit <= now else { return nil }
        phase = .over
        nextUpdate = nil
        return .release
    }
}
