import DistributedLocks

/// Decides what the owner hears about one hold, on the schedule of ``LossPlan``: a value without I/O.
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
    private var plan: LossPlan
    private let limit: LeaseClock.Instant?
    /// When the owner has to stop, before `limit`.
    private let limitWarning: LeaseClock.Instant?
    /// When to call ``update(state:validUntil:owner:at:)`` again. A loss of a lease needs a call too.
    private(set) var nextUpdate: LeaseClock.Instant?

    init(holdAtMost: Duration?, at now: LeaseClock.Instant) {
        limit = holdAtMost.map(now.advanced(by:))
        plan = LossPlan(start: now, holdLimit: limit)
        limitWarning = plan.nextWake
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
        plan.leaseChanged(to: state, at: now)
        guard let end = plan.deadlines(validUntil: validUntil, at: now)?.terminate else { return promise(nil) }
        let reason: LossReason = end == limitWarning ? .heldTooLong : .expired
        guard now < end else { return lose(reason) }
        nextUpdate = min(end, LossPlan.nextUpdate(validUntil: validUntil, at: now) ?? end)
        return promise(ServeEvent.Deadline(seconds: owner.seconds(at: end), reason: reason))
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
