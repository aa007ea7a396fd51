import Synchronization

/// Keeps all leases of one service: renews them in batches, ends them on time, and gives claims back.
///
/// One timer queue serves all of them. If leases of the store do not expire, nothing runs in the background.
/// Timers fire on the timer thread, which cancels bodies itself. It leaves all requests to the store's executor.
///
/// Most leases end within milliseconds. So a *young* lease has no timer: one sweep sets the timers of all that are
/// left.
final class LeaseKeeper: Sendable {
    enum Timer: Sendable {
        case lease(LeaseRecord, wake: Int)
        case giveUp(@Sendable () -> Void)
        case sweep
    }

    private struct Leases {
        var table = LeaseTable()
        var sweep: TimerQueue<Timer>.Ticket?
        /// The latest instant until which a user waits for a release; closing waits no longer.
        var lastReturnEnd: LeaseClock.Instant
    }

    /// One weak reference for all leases: each `[weak self]` would be an allocation.
    final class Reference: Sendable {
        fileprivate struct Target { weak var keeper: LeaseKeeper? }
        fileprivate let target = Mutex(Target())

        var keeper: LeaseKeeper? { target.withLock { $0.keeper } }
    }

    /// How long a lease is young at most.
    private static let youth = Duration.milliseconds(100)
    /// A borrowed lease is renewed as often as one of this length. It may last for weeks, and only a renewal is sure to
    /// find that another process has released it.
    private static let borrowedPace = Duration.seconds(6)

    let store: any LockStore
    let capabilities: StoreCapabilities
    let clock: LeaseClock
    let configuration: LockConfiguration
    let metrics: LockMetrics?
    let log: LeaseLog
    let outages: OutagePolicy
    private let claimReturn: ClaimReturn
    let facets: (any StoreFacets)?
    /// The store, if it releases without a task.
    private let promptStore: (any StoreFacets)?
    /// Releases and clean-ups, which closing and draining wait for.
    let releases: BackgroundTasks
    let renewals: BackgroundTasks
    /// Counts the acquires under way.
    let requests = BackgroundTasks()
    /// Ends the waits of a closed service whose store is still open.
    let interruption: Interruption
    let usage: StoreUsage
    let timers: TimerQueue<Timer>
    private let defaultTerms: LockTerms
    private let leases: Mutex<Leases>
    private let reference = Reference()
    private let acceptance = Atomic(false)

    init(store: any LockStore, configuration: LockConfiguration) {
        self.store = store
        facets = store.facets
        self.configuration = configuration
        capabilities = store.capabilities
        clock = store.clock
        defaultTerms = LockTerms(LockOptions(), configuration, capabilities)
        releases = BackgroundTasks(executor: store.executor)
        renewals = BackgroundTasks(executor: store.executor)
        interruption = Interruption(executor: configuration.taskExecutor)
        usage = StoreUsage.of(store, facets)
        log = LeaseLog(logger: configuration.logger, onFailingRenewal: configuration.onFailingRenewal)
        outages = OutagePolicy(store: store, facets: facets, random: configuration.random)
        claimReturn = ClaimReturn(
            store: store,
            outages: outages,
            random: configuration.random,
            log: log,
            tasks: releases
        )
        promptStore = facets?.releasesPromptly == true ? facets : nil
        metrics = LockMetrics(store: store.label, factory: configuration.metricsFactory)
        leases = Mutex(Leases(lastReturnEnd: store.clock.now))
        timers = TimerQueue(clock: store.clock, executor: store.executor, prefersTimerThread: true)
        reference.target.withLock { $0.keeper = self }
        usage.add(reference)
        timers.deliver(to: { [weak self] due in self?.timersFired(due) })
    }

    deinit {
        usage.remove(reference)
        timers.close()
    }

    var isClosed: Bool { usage.isClosed }

    /// Whether the store has accepted this service, which shows that its credentials were right.
    var wasAccepted: Bool { acceptance.load(ordering: .relaxed) }

    func storeAccepted() {
        // Each lease passes here, and a write would make the cores contend for the cache line.
        if !wasAccepted { acceptance.store(true, ordering: .relaxed) }
    }

    /// The end of a clean-up that begins now.
    var cleanupDeadline: LeaseClock.Instant { clock.now.advanced(by: configuration.cleanupTimeout) }

    func terms(for options: LockOptions) -> LockTerms {
        if options == defaultTerms.options { return defaultTerms }
        return LockTerms(options, configuration, capabilities)
    }

    /// Makes a lease of a grant, and keeps it. `token` is the one that the user sees.
    func adopt(
        _ grant: Grant,
        token: FencingToken,
        request: LockRequest,
        terms: LockTerms,
        span: LockSpan?,
        at now: LeaseClock.Instant
    ) -> Lease {
        var pace = terms.pace
        if request.isBorrowed {
            pace = RenewalPace(ttl: min(capabilities.reliance(on: request.ttl), Self.borrowedPace))
        }
        let machine = LeaseMachine(
            validity: grant.validity,
            pace: grant.validity == .unlimited ? pace : pace.jittered(configuration.random),
            start: now,
            atLeast: terms.options.holdAtLeast,
            atMost: terms.options.holdAtMost,
            storeKeeps: capabilities.releasesLater
        )
        // Twice the time: the sweep may have been planned for a lease that was granted a moment later.
        let (wake, youngUntil) = (machine.nextWake, now.advanced(by: Self.youth).advanced(by: Self.youth))
        let isYoung = wake.map { youngUntil < $0 && !isClosed } ?? false
        let record = LeaseRecord(
            grant,
            request,
            machine,
            token: token,
            start: now,
            youngUntil: isYoung ? youngUntil : nil,
            span: span,
            keeper: reference
        )
        leases.withLock { leases in
            leases.table.add(record, isYoung: isYoung)
            guard isYoung, leases.sweep == nil else { return }
            // Under the lock: other leases rely on this timer from now on.
            leases.sweep = timers.schedule(.sweep, at: now.advanced(by: Self.youth))
        }
        if !isYoung, wake != nil { record.reschedule(in: timers) }
        if let signal = record.sharedSignal {
            signal.listen(as: ObjectIdentifier(record), record.lossReported)
        } else {
            grant.signals.reportLoss(to: record)
        }
        if isClosed { handle(record) { machine, now in machine.close(at: now) } }
        return Lease(record: record, keeper: self, signals: grant.signals)
    }

    /// Called right before a user gets the lease: from now on its loss is announced, and `holdAtLeast` counts.
    ///
    /// - Returns: The state; a lost lease must not be handed out.
    func handOut(_ record: LeaseRecord) -> LeaseState {
        storeAccepted()
        return handle(record) { machine, now in machine.handOut(at: now) }.state
    }

    /// The state of a lease by the clock; acts on it if a timer is late.
    func checkClock(of record: LeaseRecord) -> LeaseState {
        let now = clock.now
        let state = record.state(at: now)
        if case .lost = state { handle(record) { machine, now in machine.clockReached(now) } }
        return state
    }

    /// Releases a lease for its user. Bounded in time, and unaffected by cancellation.
    @inline(__always)
    func release(_ record: LeaseRecord) async -> Lease.ReleaseResult {
        await result(ofRelease: beginRelease(record), record)
    }

    /// Waits for the release that has begun with `change`.
    @inline(__always)
    func result(ofRelease change: LeaseRecord.Change, _ record: LeaseRecord) async -> Lease.ReleaseResult {
        if let result = record.result(after: change) { return result }
        let end = change.now.advanced(by: configuration.releaseTimeout)
        var result = await record.result(until: end, timers)
        if result == nil { result = await value(of: record.released, until: end) }
        guard let result, result != .pending else {
            log.releaseUnconfirmed(record)
            return .pending
        }
        return result
    }

    /// Begins a release whose result is awaited later. Only the first call releases.
    @discardableResult
    func beginRelease(_ record: LeaseRecord) -> LeaseRecord.Change {
        handle(record, onCallersThread: true) { machine, now in machine.release(at: now) }
    }

    /// The last reference to the lease is gone.
    func abandon(_ record: LeaseRecord) {
        guard record.result == nil, record.state(at: clock.now).isValid, !record.hasBody else { return }
        log.abandoned(record)
        handle(record) { machine, now in machine.release(at: now) }
    }

    /// Removes the claim of a failed acquire from the store, and waits for that until `end`.
    func withdraw(_ claim: LockClaim, ttl: Duration, until end: LeaseClock.Instant) async {
        let done = Latch<Lease.ReleaseResult>()
        extendClosing(to: end)
        releases.start(onCallersThread: true) { await done.open(self.claimReturn.run(claim, ttl: ttl)) }
        _ = await value(of: done, until: end)
    }

    /// Waits until the leases that this process keeps for `holdAtLeast`, and all releases under way, are done, or the
    /// task is cancelled.
    func drain() async {
        for record in leases.withLock({ $0.table }).all where record.isLingering {
            _ = try? await record.released.value()
        }
        try? await releases.idle.value()
    }

    /// Ends every lease. The claims of running bodies stay in the store.
    func closeLeases() {
        for record in leases.withLock({ $0.table }).all {
            handle(record) { machine, now in machine.close(at: now) }
        }
    }

    /// Waits until the store has the claims back: no longer than until `limit`, and no longer than their users.
    func awaitReleases(until limit: LeaseClock.Instant) async {
        // The timers stay open: they limit the waits of releases under way. A second call does not wait for the same
        // claims again.
        let end = leases.withLock { leases in
            leases.lastReturnEnd = min(leases.lastReturnEnd, limit)
            return leases.lastReturnEnd
        }
        _ = await value(of: releases.idle, until: end)
    }

    /// Ends the retries and timers that are left.
    func storeClosed() {
        releases.close()
        renewals.close()
        sweep()
        timers.stopWhenEmpty()
    }

    /// Leaves claims in the store. Throws if the service is closing, since the store then releases them.
    func leaveInStore(_ claims: [LockClaim]) throws(LockError) {
        // Closing takes this lock before it closes the store.
        try leases.withLock { _ throws(LockError) in
            guard !isClosed else { throw .closed(store: store.label) }
            for claim in claims { store.detach(claim) }
        }
    }

    private func extendClosing(to end: LeaseClock.Instant) {
        leases.withLock { $0.lastReturnEnd = max($0.lastReturnEnd, end) }
    }
}

extension LeaseKeeper {
    /// Passes an event to a lease, and carries out its effects.
    @discardableResult
    func handle(
        _ record: LeaseRecord,
        onCallersThread: Bool = false,
        _ event: (inout LeaseMachine, LeaseClock.Instant) -> LeaseMachine.Effects
    ) -> LeaseRecord.Change {
        let change = record.apply(on: clock, event)
        carryOut(change, of: record, onCallersThread: onCallersThread)
        if change.effects.contains(.renew) { renew([record]) }
        return change
    }

    /// Carries out the effects of an event except the renewal, which may go out together with others.
    private func carryOut(_ change: LeaseRecord.Change, of record: LeaseRecord, onCallersThread: Bool = false) {
        if change.effects.contains(.announce) { announce(record, change) }
        if !change.effects.isDisjoint(with: [.giveBack, .giveBackLater]) {
            giveBack(record, change, onCallersThread: onCallersThread)
        } else if change.effects.contains(.gone) {
            ended(record, change.state.lossReason.map { .alreadyLost($0) } ?? .released)
        }
        // The user may have dropped the service; the record keeps the keeper and its timers alive until `holdAtLeast`.
        if change.isLingering { record.keepAlive(self) }
        if change.movesTimer { record.reschedule(in: timers) }
    }

    private func timersFired(_ due: [Timer]) {
        var renewals: [LeaseRecord] = []
        for timer in due {
            switch timer {
            case .giveUp(let giveUp):
                giveUp()
            case .sweep:
                sweep()
            case .lease(let record, let wake):
                record.timerFired(wake, at: clock.now)
                let change = record.apply(on: clock) { machine, now in machine.clockReached(now) }
                carryOut(change, of: record)
                if change.effects.contains(.renew) { renewals.append(record) }
            }
        }
        for batch in renewals.groups(by: { facets?.server(of: $0.name) ?? "" }) { renew(batch) }
    }

    /// Sets the timers of the young leases.
    private func sweep() {
        let young = leases.withLock { leases in
            timers.cancel(leases.sweep.take())
            return leases.table.sweep()
        }
        for record in young { record.mature(in: timers) }
    }

    /// Sends the renewals of several leases in one batch.
    private func renew(_ records: [LeaseRecord]) {
        renewals.start {
            let records = records.filter { $0.beginRenewal() }
            guard !records.isEmpty else { return }
            defer { for record in records { record.renewals?.end() } }
            let requests = records.map { record in
                var request = RenewalRequest(claim: record.claim, ttl: record.ttl)
                request.deadline = record.end
                return request
            }
            let answers = await self.store.renew(requests)
            for (record, answer) in zip(records, answers) {
                self.metrics?.renewed(answer)
                let failure: LockError? = if case .unknown(let error) = answer { error } else { nil }
                record.renewalFailure = failure
                if let failure { self.log.renewalFailed(record, failure) }
                self.handle(record) { machine, now in machine.renewalAnswered(answer, at: now) }
            }
        }
    }

    /// The store no longer holds the claim.
    func ended(_ record: LeaseRecord, _ result: Lease.ReleaseResult) {
        leases.withLock { $0.table.remove(record) }
        record.sharedSignal?.removeListener(ObjectIdentifier(record))
        record.ended(result, timers)
    }

    private func giveBack(_ record: LeaseRecord, _ change: LeaseRecord.Change, onCallersThread: Bool) {
        guard !record.isBorrowed else {
            store.detach(record.claim)
            return ended(record, .released)
        }
        let end = change.now.advanced(by: configuration.releaseTimeout)
        extendClosing(to: end)
        guard let promptStore, onCallersThread, change.keptUntil == nil else {
            return giveBackInTask(record, keptUntil: change.keptUntil, onCallersThread: onCallersThread)
        }
        releases.begin()
        // Closing may not have counted this release. Only a release in a task reports a store that closes first.
        guard !isClosed else {
            giveBackInTask(record, onCallersThread: true)
            return releases.end()
        }
        record.keepAlive(self)
        // A closure that captures only one object needs no allocation.
        promptStore.release(record.claim) { record.reference.keeper?.promptReleaseEnded(record, $0) }
    }

    private func promptReleaseEnded(_ record: LeaseRecord, _ attempt: PromptRelease) {
        defer { releases.end() }
        switch attempt {
        case .answered(let removal): ended(record, claimReturn.result(of: removal, leaseEnd: record.end))
        case .declined: giveBackInTask(record, onCallersThread: true)
        case .failed(let error): giveBackInTask(record, after: error, onCallersThread: false)
        }
    }

    private func giveBackInTask(
        _ record: LeaseRecord,
        keptUntil: LeaseClock.Instant? = nil,
        after failure: (any Error)? = nil,
        onCallersThread: Bool
    ) {
        releases.start(onCallersThread: onCallersThread) { [self] in
            let (claim, ttl, end) = (record.claim, record.ttl, record.end)
            let result = await claimReturn.run(claim, ttl: ttl, keptUntil: keptUntil, leaseEnd: end, after: failure) {
                record.releaseFailure = $0
            }
            // A store that closes removes its claims itself, and may have come first.
            ended(record, result == .alreadyLost(.removed) && isClosed ? .alreadyLost(.closed) : result)
        }
    }

    func value<Value: Sendable>(of latch: Latch<Value>, until end: LeaseClock.Instant) async -> Value? {
        if let value = latch.current { return value }
        let waiter = latch.enter()
        let ticket = timers.schedule(.giveUp { latch.giveUp(waiter) }, at: end)
        defer { timers.cancel(ticket) }
        return await latch.value(for: waiter)
    }

    private func announce(_ record: LeaseRecord, _ change: LeaseRecord.Change) {
        // The loss of a lease that no user got is not logged: its acquire reports the end.
        if change.isHandedOut { log.changed(record, to: change.state, at: change.now) }
        guard !change.state.isValid else { return }
        let reason = change.isHandedOut ? change.state.lossReason : nil
        if change.isHandedOut { metrics?.ended(lost: reason, heldFor: record.start.duration(to: change.now)) }
        record.span?.end(lost: reason)
        if case .lost = change.state { usage.lossAnnouncements.end() }
    }
}
