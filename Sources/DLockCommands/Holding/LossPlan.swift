import DistributedLocks

/// Decides when a command has to end because its lease ends: a value without I/O.
///
/// While the lease may still be held until a known instant, the command is asked to end some time before and killed
/// just before; once the lease is lost, it is asked at once and killed a moment later.
///
/// The times also hold for processes that outlive the command itself. If a renewal succeeds after TERM, the lease is no
/// longer about to end, and no kill is planned. Leftover processes then get KILL `--kill-after` after the command's
/// end, and have at least ``grace``.
struct LossPlan: Sendable {
    /// How long a command has to end by itself, at the most.
    static let grace = Duration.seconds(5)
    /// How long the command has when the lease is lost already.
    static let lateGrace = Duration.seconds(1)
    /// How long before the end of the lease the command is killed, at the most.
    static let margin = Duration.milliseconds(100)

    private var lastState: LeaseState?
    private var terminateAt: LeaseClock.Instant?
    private var killAt: LeaseClock.Instant?
    private let holdLimit: LeaseClock.Instant?
    private let holdWindow: Duration
    private let cleanupTime: Duration
    private(set) var hasOrdered = false
    private var hasKilled = false

    /// Plans for a lease that ends at `holdLimit` at the latest, if given.
    init(start: LeaseClock.Instant, holdLimit: LeaseClock.Instant?, killAfter: Duration? = nil) {
        self.holdLimit = holdLimit
        holdWindow = holdLimit.map { start.duration(to: $0) } ?? .zero
        cleanupTime = Self.cleanupTime(holdAtMost: holdWindow, killAfter: killAfter)
        planForLimit()
    }

    /// The time from TERM to KILL at `--hold-at-most`. `killAfter` extends it, if it leaves half of the time for work.
    static func cleanupTime(holdAtMost: Duration, killAfter: Duration?) -> Duration {
        let usual = min(grace, holdAtMost / 3) - min(margin, holdAtMost / 10)
        guard let killAfter, killAfter <= holdAtMost / 2 else { return usual }
        return max(usual, killAfter)
    }

    /// When ``orders(at:)`` wants to be asked next; `nil` if nothing is planned.
    var nextWake: LeaseClock.Instant? {
        if hasKilled { return nil }
        return hasOrdered ? killAt : terminateAt
    }

    /// The lease has this state now; nothing happens if it had the same one before.
    mutating func leaseChanged(to state: LeaseState, at now: LeaseClock.Instant) {
        guard state != lastState else { return }
        lastState = state
        switch state {
        case .held:
            // Once it has been asked to end, the command is ending; only a later end of the lease changes the deadline.
            terminateAt = nil
            killAt = nil
            planForLimit()
        case .unconfirmed(let until):
            plan(end: until, window: max(.zero, now.duration(to: until)))
            planForLimit()
        case .released, .lost:
            terminateAt = now
            killAt = min(killAt ?? now.advanced(by: Self.lateGrace), now.advanced(by: Self.lateGrace))
        }
    }

    /// When the command has to end if the lease is not renewed: the deadlines for the guard.
    ///
    /// - Parameters:
    ///   - validUntil: When the lease ends unless it is renewed; `nil` if it does not expire.
    ///   - now: The present instant.
    /// - Returns: `nil` if the command may go on for ever.
    func deadlines(validUntil: LeaseClock.Instant?, at now: LeaseClock.Instant) -> Deadlines? {
        var unrenewed = self
        if let validUntil { unrenewed.plan(end: validUntil, window: max(.zero, now.duration(to: validUntil))) }
        let kill = [killAt, unrenewed.killAt].compactMap(\.self).min()
        let terminate = [terminateAt, unrenewed.terminateAt].compactMap(\.self).min()
        return kill.map { Deadlines(terminate: hasOrdered ? nil : terminate, kill: $0) }
    }

    /// When to check whether the lease has been renewed, well before the deadlines; `nil` if it does not expire.
    static func nextUpdate(validUntil: LeaseClock.Instant?, at now: LeaseClock.Instant) -> LeaseClock.Instant? {
        guard let validUntil, now < validUntil else { return nil }
        return now.advanced(by: max(.milliseconds(10), now.duration(to: validUntil) / 4))
    }

    /// When a command has to end.
    struct Deadlines: Hashable, Sendable {
        /// When it is asked to end; `nil` if it has been asked already.
        var terminate: LeaseClock.Instant?
        /// When it is killed.
        var kill: LeaseClock.Instant
    }

    /// The orders that are due at `now`, in order.
    mutating func orders(at now: LeaseClock.Instant) -> [ChildOrder] {
        var orders: [ChildOrder] = []
        if !hasOrdered, let terminateAt, terminateAt <= now {
            hasOrdered = true
            orders.append(.terminate)
        }
        if hasOrdered, !hasKilled, let killAt, killAt <= now {
            hasKilled = true
            orders.append(.kill)
        }
        return orders
    }

    /// Brings the orders forward, as far as the hold limit needs it.
    private mutating func planForLimit() {
        guard let holdLimit else { return }
        let kill = holdLimit.advanced(by: .zero - min(Self.margin, holdWindow / 10))
        let terminate = kill.advanced(by: .zero - cleanupTime)
        killAt = min(killAt ?? kill, kill)
        terminateAt = min(terminateAt ?? terminate, terminate)
    }

    private mutating func plan(end: LeaseClock.Instant, window: Duration) {
        terminateAt = end.advanced(by: .zero - min(Self.grace, window / 3))
        killAt = end.advanced(by: .zero - min(Self.margin, window / 10))
    }
}
