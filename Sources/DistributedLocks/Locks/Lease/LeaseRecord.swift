import Synchronization

/// The shared state of one lease: its machine, and its observers.
///
/// The keeper drives it; ``Lease`` is the user's handle on it. Callbacks run outside the lock.
final class LeaseRecord: Sendable {
    private typealias Observer = (number: Int, call: @Sendable (LeaseState) -> Void)

    private struct Inner: ~Copyable {
        var machine: LeaseMachine
        var observers: [Observer] = []
        var nextObserver = 0
        /// Cancels the task of the first body.
        var cancelBody: (@Sendable () -> Void)?
        var wake: (at: LeaseClock.Instant, number: Int, ticket: TimerQueue<LeaseKeeper.Timer>.Ticket)?
        var nextWake = 0
        var keeper: LeaseKeeper?
        var mode: LockMode
        var token: FencingToken
        var form: BodyForm
        /// Opens when the present change of the mode has ended; `nil` if there is none.
        var modeChange: Latch<Void>?
        var renewals: BackgroundTasks?
        // These two are boxed: inline, they would make a record too large for glibc's thread cache.
        var renewalFailure: (any Error)?
        var releaseFailure: (any Error)?
        var result: Lease.ReleaseResult?
        /// Made only if a task asks for it.
        var released: Latch<Lease.ReleaseResult>?
        /// The first task that waits for ``result``, until an instant. Others wait for ``released``.
        var releaser: (task: UnsafeContinuation<Lease.ReleaseResult?, Never>, end: LeaseClock.Instant)?
        /// The keeper's sweep comes before this instant, and sets the timer for anything later; `nil` after the sweep.
        var youngUntil: LeaseClock.Instant?

        /// The error of a call that the bodies under the lease forbid; `nil` if it is allowed.
        func refusal(of call: BodyForm.Call, on name: LockName) -> LockError? {
            // Each release asks, and the usual answer needs no table.
            if form == .owner, machine.bodies <= 1 { return nil }
            if let error = form.error(of: call, on: name) { return error }
            return machine.bodies > 1 ? BodyForm.nested.error(of: call, on: name) : nil
        }

        /// When the timer has to fire; `nil` if none is needed now.
        @inline(__always) var wanted: LeaseClock.Instant? {
            var wanted = machine.nextWake
            if let releaser { wanted = min(wanted ?? releaser.end, releaser.end) }
            guard let wanted, let youngUntil else { return wanted }
            return wanted <= youngUntil ? wanted : nil
        }
    }

    let name: LockName
    let owner: OwnerID
    let requester: Requester
    let ttl: Duration
    let isBorrowed: Bool
    let start: LeaseClock.Instant
    /// The signal of an attached claim, which may outlive this lease.
    let sharedSignal: LossSignal?
    let span: LockSpan?
    let reference: LeaseKeeper.Reference
    /// Its place in the keeper's ``LeaseTable``.
    let slot = Atomic(0)
    private let inner: Mutex<Inner>

    init(
        _ grant: borrowing Grant,
        _ request: borrowing LockRequest,
        _ machine: consuming LeaseMachine,
        token: FencingToken,
        start: LeaseClock.Instant,
        youngUntil: LeaseClock.Instant?,
        span: LockSpan?,
        keeper: LeaseKeeper.Reference
    ) {
        name = grant.claim.name
        owner = grant.claim.owner
        requester = request.requester
        ttl = request.ttl
        isBorrowed = request.isBorrowed
        sharedSignal = request.isAttached ? grant.lossSignal : nil
        self.start = start
        self.span = span
        reference = keeper
        let form: BodyForm = request.isBorrowed ? .borrower : .owner
        inner = Mutex(
            Inner(machine: machine, mode: grant.claim.mode, token: token, form: form, youngUntil: youngUntil)
        )
    }

    /// The claim, in its present mode.
    var claim: LockClaim { LockClaim(name: name, mode: inner.withLock { $0.mode }, owner: owner) }

    /// The present fencing token.
    var token: FencingToken { inner.withLock { $0.token } }

    func state(at now: LeaseClock.Instant) -> LeaseState {
        inner.withLock { $0.machine.state(at: now) }
    }

    /// Whether the user has released the lease, and this process keeps the claim in the store for `holdAtLeast`.
    var isLingering: Bool { inner.withLock { $0.machine.isLingering } }

    var end: LeaseClock.Instant? { inner.withLock { $0.machine.end } }

    /// How the claim has left the store; `nil` until then.
    var result: Lease.ReleaseResult? { inner.withLock { $0.result } }

    /// The result of a release that has begun with `change`, if there is nothing to wait for.
    func result(after change: Change) -> Lease.ReleaseResult? {
        if case .lost(let reason) = change.state { return .alreadyLost(reason) }
        // A lease that is still valid, or is stopping, is kept for another body.
        if change.isLingering || change.state.isValid { return .deferred }
        return inner.withLock { $0.machine.isStopping ? .deferred : $0.result }
    }

    /// The error of the last renewal; `nil` if that was confirmed.
    var renewalFailure: LockError? {
        get { inner.withLock { $0.renewalFailure }.flatMap { $0 as? LockError } }
        set { inner.withLock { $0.renewalFailure = newValue } }
    }

    /// The error of the last attempt to release that has failed.
    var releaseFailure: LockError? {
        get { inner.withLock { $0.releaseFailure }.flatMap { $0 as? LockError } }
        set { inner.withLock { $0.releaseFailure = newValue } }
    }

    /// Opens when the store no longer holds the claim.
    var released: Latch<Lease.ReleaseResult> {
        inner.withLock { inner in
            let released = inner.released ?? Latch()
            if let result = inner.result { released.open(result) } else { inner.released = released }
            return released
        }
    }

    /// The store no longer holds the claim; only the first call counts.
    func ended(_ result: Lease.ReleaseResult, _ timers: TimerQueue<LeaseKeeper.Timer>) {
        let (result, released, releaser, hasTimer) = inner.withLock { inner in
            let result = inner.result ?? result
            (inner.result, inner.keeper) = (result, nil)
            return (result, inner.released.take(), inner.releaser.take(), inner.wake != nil)
        }
        if hasTimer { reschedule(in: timers) }
        releaser?.task.resume(returning: result)
        released?.open(result)
    }

    /// Waits until the store no longer holds the claim, but not beyond `end`. Cancellation does not end the wait.
    ///
    /// - Returns: `nil` at once if another task waits here already.
    func result(until end: LeaseClock.Instant, _ timers: TimerQueue<LeaseKeeper.Timer>) async -> Lease.ReleaseResult? {
        await withUnsafeContinuation { task in
            let (waits, result) = inner.withLock { inner -> (Bool, Lease.ReleaseResult?) in
                guard inner.result == nil, inner.releaser == nil else { return (false, inner.result) }
                inner.releaser = (task, end)
                reschedule(&inner, in: timers)
                return (true, nil)
            }
            if !waits { task.resume(returning: result) }
        }
    }

    /// The effects of an event.
    struct Change: Sendable {
        let effects: LeaseMachine.Effects
        let state: LeaseState
        let now: LeaseClock.Instant
        /// Whether a user has got the lease.
        let isHandedOut: Bool
        /// Until when the store is to keep the claim, where it is given back.
        let keptUntil: LeaseClock.Instant?
        let isLingering: Bool
        /// Whether the timer is not where the machine wants it.
        let movesTimer: Bool
    }

    /// Passes an event to the machine, notifies the observers, and returns the effects to carry out.
    ///
    /// The clock is read under the lock, so that the machine never sees the time go back.
    func apply(
        on clock: LeaseClock,
        _ event: (inout LeaseMachine, LeaseClock.Instant) -> LeaseMachine.Effects
    ) -> Change {
        var observers: [Observer]?
        var cancelBody: (@Sendable () -> Void)?
        var cancelsBody = false
        let change = inner.withLock { inner in
            let now = clock.now
            let effects = event(&inner.machine, now)
            let change = Change(
                effects: effects,
                state: inner.machine.state(at: now),
                now: now,
                isHandedOut: inner.machine.isHandedOut,
                keptUntil: effects.contains(.giveBackLater) ? inner.machine.earliestEnd : nil,
                isLingering: inner.machine.isLingering,
                movesTimer: inner.wanted != inner.wake?.at
            )
            guard effects.contains(.announce) else { return change }
            // A loss counts as being announced from before its body can see it, until the keeper has logged it.
            if case .lost = change.state { reference.keeper?.usage.lossAnnouncements.begin() }
            if !change.state.isValid {
                cancelBody = inner.cancelBody
                cancelsBody = inner.machine.cancelsBodies
                inner.cancelBody = nil
            }
            guard !inner.observers.isEmpty else { return change }
            observers = inner.observers
            if !change.state.isValid { inner.observers = [] }
            return change
        }
        if cancelsBody { cancelBody?() }
        guard let observers else { return change }
        for observer in observers { observer.call(change.state) }
        return change
    }

    /// Calls `observer` with the present state, and with every later one until the lease has ended.
    ///
    /// - Returns: The number to pass to ``stopObserving(_:)``.
    @discardableResult
    func observe(at now: LeaseClock.Instant, _ observer: @escaping @Sendable (LeaseState) -> Void) -> Int {
        let (state, number) = inner.withLock { inner in
            let state = inner.machine.state(at: now)
            let number = inner.nextObserver
            inner.nextObserver += 1
            if state.isValid { inner.observers.append((number, observer)) }
            return (state, number)
        }
        observer(state)
        return number
    }

    func stopObserving(_ number: Int) {
        inner.withLock { $0.observers.removeAll { $0.number == number } }
    }

    /// Keeps the one timer of this lease where it is needed.
    func reschedule(in timers: TimerQueue<LeaseKeeper.Timer>) {
        inner.withLock { reschedule(&$0, in: timers) }
    }

    private func reschedule(_ inner: inout Inner, in timers: TimerQueue<LeaseKeeper.Timer>) {
        let wanted = inner.wanted
        guard wanted != inner.wake?.at else { return }
        timers.cancel(inner.wake.take()?.ticket)
        guard let wanted else { return }
        let number = inner.nextWake
        inner.nextWake += 1
        let slack = inner.releaser == nil ? inner.machine.wakeSlack : .zero
        inner.wake = (wanted, number, timers.schedule(.lease(self, wake: number), at: wanted, slack: slack))
    }

    /// The sweep has come: from now on every instant needs its timer.
    func mature(in timers: TimerQueue<LeaseKeeper.Timer>) {
        inner.withLock { inner in
            inner.youngUntil = nil
            reschedule(&inner, in: timers)
        }
    }

    /// Keeps the keeper alive until the claim has left the store. The user may drop the lease and the service earlier.
    func keepAlive(_ keeper: LeaseKeeper) {
        inner.withLock { if $0.result == nil { $0.keeper = keeper } }
    }

    /// A timer has fired. None is set then, unless a newer one has replaced it. An overdue wait for the release ends.
    func timerFired(_ wake: Int, at now: LeaseClock.Instant) {
        let overdue = inner.withLock { inner in
            if inner.wake?.number == wake { inner.wake = nil }
            let isOverdue = (inner.releaser?.end).map { $0 <= now } ?? true
            return isOverdue ? inner.releaser.take() : nil
        }
        overdue?.task.resume(returning: .pending)
    }
}

extension LeaseRecord: LossListener {
    func lossReported(_ reason: LossReason) {
        reference.keeper?.handle(self) { machine, now in machine.lossReported(reason, at: now) }
    }
}

extension LeaseRecord {
    /// Whether a body runs under the lease.
    var hasBody: Bool { inner.withLock { $0.machine.bodies > 0 } }

    /// Whether the lease has ended for its user, and the claim is kept for a body that has not returned.
    var isKeptForBody: Bool { inner.withLock { $0.machine.isStopping } }

    /// The first body begins.
    func beginBody(_ form: BodyForm) {
        inner.withLock { inner in
            inner.form = form
            inner.machine.beginBody()
        }
    }

    /// Calls `cancel` when a loss or a resignation is announced; at once if it has been.
    func onBodyCancellation(_ cancel: @escaping @Sendable () -> Void) {
        let isCancelled = inner.withLock { inner in
            guard inner.machine.finalState == nil else { return inner.machine.cancelsBodies }
            inner.cancelBody = cancel
            return false
        }
        if isCancelled { cancel() }
    }

    var hasResigned: Bool { inner.withLock { $0.machine.hasResigned } }

    /// A re-entrant body begins, if the lease is valid and covers `mode`. `onJoin` is called in the same step.
    func joinBody(in mode: LockMode, at now: LeaseClock.Instant, onJoin: () -> Void) -> Bool {
        inner.withLock { inner in
            guard inner.machine.bodies > 0, inner.machine.state(at: now).isValid else { return false }
            guard inner.mode == mode || inner.mode == .exclusive else { return false }
            inner.machine.beginBody()
            onJoin()
            return true
        }
    }

    /// The error of a call that the bodies under the lease forbid; `nil` if it is allowed.
    func refusal(of call: BodyForm.Call) -> LockError? {
        inner.withLock { $0.refusal(of: call, on: name) }
    }
}

extension LeaseRecord {
    /// The renewals in flight; `nil` before the first.
    var renewals: BackgroundTasks? { inner.withLock { $0.renewals } }

    /// Counts a renewal among ``renewals``. Returns `false` if the lease has ended.
    func beginRenewal() -> Bool {
        inner.withLock { inner in
            guard !inner.machine.hasEnded else { return false }
            if inner.renewals == nil { inner.renewals = BackgroundTasks() }
            inner.renewals?.begin()
            return true
        }
    }

    /// Waits until earlier changes of the mode have ended, and begins one.
    ///
    /// - Throws: `CancellationError`.
    func beginModeChange() async throws {
        while let earlier = earlierModeChange() {
            try await earlier.value()
            try Task.checkCancellation()
        }
    }

    private func earlierModeChange() -> Latch<Void>? {
        inner.withLock { inner in
            if let change = inner.modeChange { return change }
            inner.modeChange = Latch()
            return nil
        }
    }

    /// Ends the change that ``beginModeChange()`` has begun.
    func endModeChange() {
        inner.withLock { $0.modeChange.take() }?.open(())
    }

    /// The lease counts as a read lock from now on, unless a body forbids that. No body can join in between.
    ///
    /// - Returns: The refusal.
    func becomeReader() -> LockError? {
        let refusal = inner.withLock { inner in
            let refusal = inner.refusal(of: .downgrade, on: name)
            if refusal == nil { inner.mode = .shared }
            return refusal
        }
        if refusal == nil { span?.changed(to: .shared, token: token) }
        return refusal
    }

    /// Sets the mode and the token that the user relies on from now on.
    func setMode(_ mode: LockMode, _ token: FencingToken) {
        inner.withLock { inner in
            inner.mode = mode
            inner.token = token
        }
        span?.changed(to: mode, token: token)
    }
}
