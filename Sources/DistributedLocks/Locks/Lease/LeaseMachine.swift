/// The life of one lease, as a value without I/O: each event returns the effects to carry out.
///
/// ```
///            renewal fails / is overdue
///   held ───────────────────────────────▶ unconfirmed
///    │  ◀──────────────────────────────────   │
///    │            renewal confirmed           │
///    ├── release, holdAtLeast not reached, the store cannot keep it
///    │        ──▶ lingering ── holdAtLeast reached ── give back ─────────────────▶ ended
///    ├── release or close, holdAtLeast not reached, the store can keep it
///    │        ── give back later ────────────────────────────────────────────────▶ ended
///    ├── close · resign · deadline · failed detach, while a body runs
///    │        ──▶ stopping ── the last body returns · holdAtMost ── give back ───▶ ended
///    └── release · close · deadline · holdAtMost · refused · store reports loss · detach ──▶ ended
/// ```
///
/// - *held*, *unconfirmed*: the user relies on it; renewals go out a third of the lease after the last one.
///   *unconfirmed* differs only in that the last attempt failed or has not been answered for as long as that interval.
/// - *lingering*: the user has released the lease, and this process keeps the claim in the store until `holdAtLeast`;
///   renewals go on. Stores that can keep a claim by themselves are asked to do that instead, and the life ends at
///   once.
/// - *stopping*: the lease has ended for its user, but a body has not returned yet. So the claim is not given back.
///   Only after a close or a resignation, which is a release by another task, do the renewals go on.
/// - *ended*: for one reason, for good. A renewal that is confirmed afterwards changes nothing.
///
/// A lease that has not been handed to a user yet is given back at once, without regard to `holdAtLeast`.
///
/// For its user a lease ends when it begins to linger or to stop: the end is announced once, and the state stays.
///
/// The clock is checked whenever the state is read, so a late timer cannot make a lease look alive.
struct LeaseMachine: ~Copyable, Sendable {
    /// The effects that the keeper carries out after an event.
    struct Effects: OptionSet, Sendable {
        let rawValue: UInt8
        /// Send a renewal, and report with ``LeaseMachine/renewalAnswered(_:at:)``.
        static let renew = Effects(rawValue: 1)
        /// Give the claim back to the store. A life ends once, with this, ``giveBackLater`` or ``gone``, or by
        /// ``LeaseMachine/detach(at:)``.
        static let giveBack = Effects(rawValue: 2)
        /// Notify the observers that the state may have changed; a loss is announced once.
        static let announce = Effects(rawValue: 4)
        /// The store no longer holds the claim; there is nothing to give back.
        static let gone = Effects(rawValue: 8)
        /// Have the store give the claim back at ``LeaseMachine/earliestEnd``.
        static let giveBackLater = Effects(rawValue: 16)
    }

    private enum Phase {
        case live
        case lingering(until: LeaseClock.Instant)
        case stopping(LeaseState)
        /// Released or lost, for good.
        case ended(LeaseState)
    }

    private enum RenewalPlan: Equatable {
        case due(LeaseClock.Instant)
        case inFlight(overdue: LeaseClock.Instant)
    }

    private var phase = Phase.live
    private var validity: Grant.Validity
    private var isFailing = false
    /// The reason of the loss if the lease expires: it names the store's refusal of the last renewal.
    private var expiryReason = LossReason.expired
    private var plan: RenewalPlan?
    private let pace: RenewalPace
    private let storeKeeps: Bool
    /// When `holdAtLeast` is reached; `nil` without one.
    private(set) var earliestEnd: LeaseClock.Instant?
    private let latestEnd: LeaseClock.Instant?
    /// Whether a user has got the lease, and may rely on it.
    private(set) var isHandedOut = false
    /// Whether ``resign(at:)`` has ended the lease.
    private(set) var hasResigned = false
    /// How many bodies run under the lease: more than one if the lock is re-entrant.
    private(set) var bodies = 0

    /// Begins the life of a lease that was granted at `start`.
    ///
    /// - Parameters:
    ///   - validity: The validity that the store has granted.
    ///   - pace: When renewals go out.
    ///   - start: When the grant arrived.
    ///   - atLeast: How long the name stays locked at least.
    ///   - atMost: How long the lease is held at the most.
    ///   - storeKeeps: Whether the store can give the claim back later by itself.
    init(
        validity: Grant.Validity,
        pace: RenewalPace,
        start: LeaseClock.Instant,
        atLeast: Duration?,
        atMost: Duration?,
        storeKeeps: Bool
    ) {
        self.validity = validity
        self.pace = pace
        self.storeKeeps = storeKeeps
        earliestEnd = atLeast.map(start.advanced(by:))
        latestEnd = atMost.map(start.advanced(by:))
        if case .until(let deadline) = validity { plan = .due(pace.next(after: start, deadline: deadline)) }
    }

    /// The state for the user, once the end has been announced.
    @inline(__always) var finalState: LeaseState? {
        switch phase {
        case .ended(let state), .stopping(let state): state
        case .lingering: .released
        case .live: nil
        }
    }

    /// The state for the user at `now`.
    @inline(__always) func state(at now: LeaseClock.Instant) -> LeaseState {
        if let finalState { return finalState }
        if let reason = expiry(at: now) { return .lost(reason) }
        guard case .until(let deadline) = validity else { return .held }
        return isFailing || isOverdue(at: now) ? .unconfirmed(until: deadline) : .held
    }

    /// When the lease ends at the latest if nothing else happens; `nil` if it may last for ever.
    var end: LeaseClock.Instant? {
        switch (validity, latestEnd) {
        case (.until(let deadline), let latestEnd?): min(deadline, latestEnd)
        case (.until(let deadline), nil): deadline
        case (.unlimited, let latestEnd): latestEnd
        }
    }

    /// Whether the user has released the lease, and this process keeps the claim in the store until `holdAtLeast`.
    var isLingering: Bool {
        if case .lingering = phase { true } else { false }
    }

    /// Whether the lease has ended for its user, and the claim is kept for a body that has not returned.
    var isStopping: Bool {
        if case .stopping = phase { true } else { false }
    }

    /// Whether the lease has ended in a way that cancels its bodies.
    @inline(__always) var cancelsBodies: Bool {
        if case .lost = finalState { true } else { hasResigned }
    }

    /// Whether nothing is renewed any more.
    var hasEnded: Bool {
        switch phase {
        case .ended: true
        case .stopping(let state): state != .lost(.closed) && !hasResigned
        case .live, .lingering: false
        }
    }

    /// How much before ``nextWake`` the machine may be woken: renewals may be batched, deadlines are exact.
    var wakeSlack: Duration {
        if case .due(let instant) = plan, instant == nextWake { pace.slack } else { .zero }
    }

    /// When ``clockReached(_:)`` wants to be called next; `nil` if never.
    @inline(__always) var nextWake: LeaseClock.Instant? {
        var wake: LeaseClock.Instant?
        func consider(_ instant: LeaseClock.Instant?) {
            if let instant { wake = wake.map { min($0, instant) } ?? instant }
        }
        switch phase {
        case .ended: return nil
        case .lingering(let until): consider(until)
        case .live, .stopping: break
        }
        // Without renewals there is no deadline, or it has passed.
        consider(plan == nil ? latestEnd : end)
        switch plan {
        case .due(let instant), .inFlight(let instant): consider(instant)
        case nil: break
        }
        return wake
    }

    /// Time has passed.
    mutating func clockReached(_ now: LeaseClock.Instant) -> Effects {
        switch phase {
        case .ended: return []
        case .lingering(let until) where until <= now: return finish(.released)
        case .lingering, .live, .stopping: break
        }
        if let reason = expiry(at: now) { return expire(reason) }
        switch plan {
        case .due(let instant) where instant <= now.advanced(by: pace.slack):
            plan = .inFlight(overdue: now.advanced(by: pace.interval))
            return .renew
        case .inFlight(let overdue) where overdue <= now:
            plan = .inFlight(overdue: now.advanced(by: pace.retry))
            return fail().union(.renew)
        default:
            return []
        }
    }

    /// A renewal was answered, or failed.
    mutating func renewalAnswered(_ answer: Renewal, at now: LeaseClock.Instant) -> Effects {
        if case .ended = phase { return [] }
        switch (answer, expiry(at: now)) {
        case (.refused(let reason), _):
            return lossReported(reason, at: now)
        // The timer may be late; an answer must not count for a lease that has expired by the clock.
        case (_, let reason?):
            return expire(reason)
        case (.unknown(let error), nil):
            expiryReason =
                switch error {
                case .denied(_, let reason): .denied(reason)
                case .storeFailed(_, let reason) where error.isServerReply: .storeFailed(reason)
                default: .expired
                }
            plan = .due(now.advanced(by: pace.retry))
            return fail()
        case (.confirmed(let renewed), nil):
            return confirm(renewed, at: now)
        }
    }

    /// The store has noticed by itself that the claim is gone.
    mutating func lossReported(_ reason: LossReason, at now: LeaseClock.Instant) -> Effects {
        if case .ended = phase { return [] }
        // After a pause, the report that an expired record is missing can come before the timer.
        return finish(.lost(reason == .removed ? expiry(at: now) ?? reason : reason), by: .gone)
    }

    /// A user gets the lease. Nothing happens if the lease has ended already.
    mutating func handOut(at now: LeaseClock.Instant) -> Effects {
        let late = clockReached(now)
        if case .live = phase { isHandedOut = true }
        return late
    }

    /// A release takes effect at `end` at the earliest, as with `holdAtLeast`. `holdAtMost` still counts.
    mutating func keep(until end: LeaseClock.Instant) {
        let end = min(end, latestEnd ?? end)
        earliestEnd = max(earliestEnd ?? end, end)
    }

    /// A body begins under the lease.
    mutating func beginBody() {
        bodies += 1
    }

    /// A body has returned. The last one releases the lease.
    mutating func endBody(at now: LeaseClock.Instant) -> Effects {
        bodies -= 1
        return bodies == 0 ? release(at: now) : clockReached(now)
    }

    /// The user releases the lease. Nothing happens if it has ended already, or while a second body runs under it.
    mutating func release(at now: LeaseClock.Instant) -> Effects {
        let late = clockReached(now)
        guard bodies <= 1 else { return late }
        switch phase {
        case .ended, .lingering: return late
        // The claim was renewed for the body, and `holdAtLeast` still applies.
        case .stopping where hasResigned && expiry(at: now) == nil: break
        // The loss may have been found just now.
        case .stopping(let state): return giveBack(in: state, at: now).union(late.intersection(.announce))
        case .live: break
        }
        guard let earliestEnd, now < earliestEnd, isHandedOut else { return finish(.released) }
        if storeKeeps { return finish(.released, by: .giveBackLater) }
        let effects = late.union(announcement)
        phase = .lingering(until: earliestEnd)
        return effects
    }

    /// Another task ends the lease of a running body. The claim is given back when the last body has returned.
    mutating func resign(at now: LeaseClock.Instant) -> Effects {
        let late = clockReached(now)
        guard case .live = phase, bodies > 0 else { return late }
        hasResigned = true
        phase = .stopping(.released)
        return late.union(.announce)
    }

    /// The user detaches the lease: it is neither renewed nor given back from now on. Nothing happens if it has ended
    /// already, or while a second body runs under it.
    mutating func detach(at now: LeaseClock.Instant) -> Effects {
        let late = clockReached(now)
        guard case .live = phase, bodies <= 1 else { return late }
        return finish(.released, by: [])
    }

    /// A detach has failed after ``detach(at:)``, so the claim has to be given back after all.
    ///
    /// - Returns: Whether that happens when a body returns. If not, the caller has to do it.
    mutating func detachFailed() -> Bool {
        guard bodies > 0, case .ended(.released) = phase else { return false }
        phase = .stopping(.released)
        return true
    }

    /// The service is closing: a held claim is given back as soon as no body runs under it.
    mutating func close(at now: LeaseClock.Instant) -> Effects {
        let late = clockReached(now)
        switch phase {
        case .ended, .stopping: return late
        case .lingering: return finish(.released)
        case .live: break
        }
        guard bodies > 0 else { return giveBack(in: .lost(.closed), at: now) }
        phase = .stopping(.lost(.closed))
        return late.union(.announce)
    }

    /// Ends a lease that its user has not released. After a close, a store that can do so keeps it for `holdAtLeast`.
    private mutating func giveBack(in state: LeaseState, at now: LeaseClock.Instant) -> Effects {
        let isHeld = state == .lost(.closed) && isHandedOut && expiry(at: now) == nil
        guard isHeld, storeKeeps, let earliestEnd, now < earliestEnd else { return finish(state) }
        return finish(state, by: .giveBackLater)
    }

    /// The lease has expired by the clock. The store may still hold the claim, which protects a body that is slow to
    /// stop; only `holdAtMost` takes the lock from it.
    private mutating func expire(_ reason: LossReason) -> Effects {
        guard bodies > 0, reason != .heldTooLong, !isLingering else { return finish(.lost(reason)) }
        plan = nil
        guard case .live = phase else { return [] }
        phase = .stopping(.lost(reason))
        return .announce
    }

    private mutating func confirm(_ renewed: Grant.Validity, at now: LeaseClock.Instant) -> Effects {
        guard case .until(let deadline) = validity else { return [] }
        let wasFailing = isFailing
        isFailing = false
        expiryReason = .expired
        switch renewed {
        case .unlimited:
            validity = .unlimited
            plan = nil
        case .until(let later):
            // Answers can overtake each other; a lease is never shortened by an old one.
            let end = max(deadline, later)
            validity = .until(end)
            plan = .due(pace.next(after: now, deadline: end))
        }
        return wasFailing ? announcement : []
    }

    /// Announces a failure once, not with every attempt.
    private mutating func fail() -> Effects {
        defer { isFailing = true }
        return isFailing ? [] : announcement
    }

    private mutating func finish(_ state: LeaseState, by end: Effects = .giveBack) -> Effects {
        plan = nil
        let effects = end.union(announcement)
        switch phase {
        case .lingering: phase = .ended(.released)
        case .stopping(let first): phase = .ended(first)
        case .live, .ended: phase = .ended(state)
        }
        return effects
    }

    /// The effect of a change that only matters to a user who relies on the lease.
    private var announcement: Effects {
        if case .live = phase { .announce } else { [] }
    }

    /// The reason for which the lease has expired at `now` by the clock alone; `nil` if it has not.
    private func expiry(at now: LeaseClock.Instant) -> LossReason? {
        if let latestEnd, latestEnd <= now { return .heldTooLong }
        if case .until(let deadline) = validity, deadline <= now { return expiryReason }
        return nil
    }

    private func isOverdue(at now: LeaseClock.Instant) -> Bool {
        if case .inFlight(let overdue) = plan { overdue <= now } else { false }
    }
}
