import Synchronization

/// A held lock: its fencing token, the time for which it is valid, and the means to release it.
///
/// A lease is renewed in the background for as long as it is referenced. A lease that is dropped without a release is
/// released, and a warning is logged.
public final class Lease: Sendable {
    let record: LeaseRecord
    let keeper: LeaseKeeper
    /// Not in the ``LeaseRecord``: it is their listener, which would make a reference cycle.
    private let signals: GrantSignals
    /// The entry of a pool's resource. Without it the resource does not exclude a drain of the pool.
    let entry: Lease?
    /// When the request for a pool's resource began.
    let asked: LeaseClock.Instant?
    /// Called when the holder of a pool's resource begins to listen for waiters.
    private let onListening: (@Sendable () -> Void)?

    init(
        record: LeaseRecord,
        keeper: LeaseKeeper,
        signals: GrantSignals,
        entry: Lease? = nil,
        asked: LeaseClock.Instant? = nil,
        onListening: (@Sendable () -> Void)? = nil
    ) {
        self.signals = signals
        self.entry = entry
        self.asked = asked
        self.onListening = onListening
        self.record = record
        self.keeper = keeper
    }

    deinit {
        keeper.abandon(record)
    }

    /// The same lease, which also counts as lost when `entry` is.
    func depending(on entry: Lease, asked: LeaseClock.Instant, onListening: @escaping @Sendable () -> Void) -> Lease {
        Lease(record: record, keeper: keeper, signals: signals, entry: entry, asked: asked, onListening: onListening)
    }

    /// The name that is held.
    public var name: LockName { record.name }

    /// The owner of the lease, as the store knows it.
    package var owner: OwnerID { record.owner }

    /// The mode in which the name is held; see ``downgrade()`` and ``tryUpgrade()``.
    public var mode: LockMode { record.claim.mode }

    /// Higher for every acquisition of this name, and for every reader that becomes the writer. Send it with writes to
    /// the resource that the lock protects.
    public var fencingToken: FencingToken { record.token }

    /// The fencing token as the store knows it, without ``LockConfiguration/tokenOffset``.
    package var storeToken: FencingToken { record.token.lowered(by: keeper.configuration.tokenOffset) }

    /// The holder, as other clients see it.
    public var holder: Holder { record.requester.holder.decoded }

    /// Whether the lease may be relied on at this moment, by the clock.
    public var state: LeaseState {
        let state = keeper.checkClock(of: record)
        guard let entry, state.isValid else { return state }
        return state.weaker(entry.state)
    }

    /// The state at an instant of the store's clock, without a change of the lease if it has expired by then.
    package func state(at instant: LeaseClock.Instant) -> LeaseState {
        let state = record.state(at: instant)
        guard let entry, state.isValid else { return state }
        return state.weaker(entry.state(at: instant))
    }

    /// How long the lease stays valid if no renewal succeeds; zero if it has ended, `nil` if it does not expire.
    public var remaining: Duration? {
        guard state.isValid else { return .zero }
        return validUntil.map { max(.zero, keeper.clock.now.duration(to: $0)) }
    }

    /// When the lease ends at the latest unless it is renewed, on the store's clock; `nil` if it does not expire.
    public var validUntil: LeaseClock.Instant? { record.end.map { min($0, entry?.validUntil ?? $0) } }

    /// Throws if the lease has ended. Call it right before a step that must not happen without the lock.
    ///
    /// - Throws: ``LockError/lost(_:_:)``, or ``LockError/released(_:)`` if the caller itself has released the lease.
    public func checkHeld() throws(LockError) {
        switch state {
        case .held, .unconfirmed: return
        case .released: throw .released(name)
        case .lost(let reason): throw .lost(name, reason)
        }
    }

    /// The current state, then each change. A slow reader gets only the latest state. Ends after `released` or `lost`.
    public var states: LeaseStates {
        LeaseStates(record: record, entry: entry?.record, clock: keeper.clock)
    }

    /// Releases the lock. Only the first call releases; every call waits for the result.
    ///
    /// A cancellation of the calling task does not stop the release. The call returns within
    /// ``LockConfiguration/releaseTimeout``.
    ///
    /// While a body runs under the lease, only that body releases at once, also from a nested `withLock` of another
    /// name. From any other task, also one that the body has started, the call cancels the body and returns
    /// ``ReleaseResult/deferred`` at once. The lease's state is then `released`, and the lock is freed when the body
    /// has returned. A body in its caller's task is not cancelled; its ``checkHeld()`` throws.
    ///
    /// The body of `once` cannot release its lease, and no body can while a re-entrant one runs under it. The call
    /// then logs a warning, and returns ``ReleaseResult/deferred``.
    @discardableResult
    public func release() async -> Lease.ReleaseResult {
        if record.hasBody, let result = releaseUnderBody() { return result }
        entry?.beginRelease()
        return await keeper.release(record)
    }

    /// Begins the release, without waiting for its result.
    func beginRelease() {
        if record.hasBody {
            guard isAmong(HeldLeases.current.awaiting) else { return resign() }
            guard record.refusal(of: .release) == nil else { return }
        }
        keeper.beginRelease(record)
    }

    /// A pool's body gets other objects for its leases, with the same records.
    func isAmong(_ leases: [Lease]) -> Bool { leases.contains { $0.record === record } }

    /// The result of a release that has to wait for the bodies; `nil` if the lock can be freed now.
    ///
    /// Not inlined: with an error in its frame, ``release()`` would outgrow the blocks of glibc's thread cache.
    @inline(never)
    private func releaseUnderBody() -> Lease.ReleaseResult? {
        guard isAmong(HeldLeases.current.awaiting) else {
            resign()
            entry?.resign()
            if let reason = state.lossReason { return .alreadyLost(reason) }
            // If the claim is not kept for a body, its release has begun already, and this call waits for it too.
            return record.isKeptForBody ? .deferred : nil
        }
        guard let refusal = record.refusal(of: .release) else { return nil }
        if let reason = state.lossReason { return .alreadyLost(reason) }
        guard state.isValid else { return record.result ?? .deferred }
        keeper.log.releaseRefused(record, refusal)
        return .deferred
    }

    /// Called right before a user gets the lease.
    ///
    /// - Returns: The error if the lease has been lost; it must not be handed out then.
    func handOut() -> LockError? {
        lossError(in: keeper.handOut(record))
    }

    /// The error of a request whose lease was lost before a user got it; `nil` if the lease is held.
    var lossError: LockError? { lossError(in: state) }

    private func lossError(in state: LeaseState) -> LockError? {
        guard let reason = state.lossReason else { return nil }
        return reason == .closed ? .closed(store: keeper.store.label) : .lost(name, reason)
    }

    /// Calls `action` once when the lease is lost, at once if it is lost already, and never after it has been released.
    ///
    /// The call comes on any thread, before the store can grant the name to another holder, or as soon as the store
    /// reports the loss. Return quickly: an action that blocks can stop the timers of all leases in the process.
    ///
    /// - Parameter action: Receives the reason of the loss.
    /// - Returns: The observation, to cancel it; it may be ignored.
    @discardableResult
    public func onLoss(_ action: @escaping @Sendable (LossReason) -> Void) -> LossObservation {
        let hasEnded = Atomic(false)
        let observers = [record, entry?.record].compactMap { $0 }.map { record in
            let number = record.observe(at: keeper.clock.now) { state in
                guard !state.isValid, !hasEnded.exchange(true, ordering: .relaxed) else { return }
                if let reason = state.lossReason { action(reason) }
            }
            return LossObservation.Observer(record: record, number: number)
        }
        return LossObservation(observers: observers)
    }

    /// Calls `action` once when another client waits for the name, also if one waits already, and never after the
    /// lease has ended.
    ///
    /// For work that can yield: finish the current step, release the lock, and acquire it again behind the others.
    /// All stores of this package support it (``StoreCapabilities/signalsContention``). In files and on ZooKeeper the
    /// call comes after about 0.1 s. On Redis with client tracking it comes within a second, for an exclusive lock.
    /// Otherwise it may take a third of the time to live. In a pool, only as many holders are called as the waiters
    /// need. A body that runs under a pool's reservation, in `withLeases`, is not told of the pool's waiters.
    ///
    /// - Parameter action: Called on any thread: return quickly.
    public func onContention(_ action: @escaping @Sendable () -> Void) {
        onListening?()
        let notify: @Sendable () -> Void = { [weak record, clock = keeper.clock] in
            guard let record, record.state(at: clock.now).isValid else { return }
            action()
        }
        if let signal = signals.contention {
            signal.listen(notify)
        } else if keeper.capabilities.signalsContention {
            ContentionWatch.start(record, keeper, action: notify)
        }
    }
}
