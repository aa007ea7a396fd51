import DistributedLocks
import NetworkSupport

/// Decides how one client writes its changes to one Kubernetes Lease by compare-and-swap. A value without I/O: each
/// event returns the next step, which ``LeaseWriter`` performs. A view is one version of the Lease, as this client has
/// received it.
///
/// ```
///              no recent view           no Lease
///   ──▶ begin ───────────────▶ read ───────────────▶ create
///       ▲  │                    │                      │
///       │  └─────────────────▶ plan ◀──────────────────┘
///       │                       ├── nothing to write ──────────────▶ the changes are done
///       │                       ├── update ── stored ──────────────▶ the changes are done
///       │                       │      └───── conflict · failure ──┐
///       │                       └── another renewal goes first ────┤
///       └───────────────────────────── pause ◀─────────────────────┘
/// ```
///
/// Exclusion rests on three rules:
///
/// - An update names the version that it was planned on, so the server refuses it after any other write.
/// - An answer without a write needs a read that began after the call. The cache alone proves nothing.
/// - An update without a reply may still arrive. So nothing is answered from the version that it names.
///
/// The pending changes are batched into one attempt. No other part of the store retries them.
struct WriterMachine: Sendable {
    /// What the writer does next. It reports a failed request with ``WriterMachine/failed(_:at:)``.
    enum Step: Hashable, Sendable {
        /// Read the Lease, and call ``WriterMachine/received(_:_:)``.
        case read
        /// Create an empty Lease, and call ``WriterMachine/created(_:_:)`` or ``WriterMachine/conflicted(at:)``.
        case create
        /// Replace the Lease, and call ``WriterMachine/stored(_:)`` or ``WriterMachine/conflicted(at:)``.
        case update(JSON)
        /// Call ``WriterMachine/begin(cached:isRecent:_:)`` at that time, or earlier if something has changed.
        case pause(until: LeaseClock.Instant)
        /// Call ``WriterMachine/begin(cached:isRecent:_:)`` at once.
        case begin
    }

    /// What a plan depends on, apart from the Lease.
    struct Moment: Sendable {
        let now: LeaseClock.Instant
        let wallTime: UnixTime
        let latency: WriteLatency
        /// Whether the store is closing, and sends its last releases.
        var isClosing = false
    }

    /// An update that has been sent.
    private struct Update {
        let baseVersion: UInt64
        let stamp: RecordEntry.Stamp
        let sent: LeaseClock.Instant
    }

    private let client: UInt64
    private let store: String
    private var changes: [PendingChange] = []
    private var ended: [(change: any AnyLeaseChange, end: ChangeEnd)] = []
    private var pace: WriterPace
    private var turns = HolderTurns()
    private var inFlight: Update?
    /// The base version of an update whose reply was lost. That update can still be stored until the version changes.
    private var unansweredVersion: UInt64?
    /// A cached view replaces the read only if its version is higher than this.
    private var staleVersion: UInt64 = 0
    /// Whether a lease or a hand-over depends on the current attempt.
    private(set) var isUrgent = false
    /// Whether a renewal waits for that of another holder. Any change of the Lease should then end the pause.
    private(set) var awaitsTurn = false

    init(client: UInt64, store: String, random: RandomSource) {
        self.client = client
        self.store = store
        pace = WriterPace(random: random)
    }

    var isIdle: Bool { changes.isEmpty }

    /// When ``clockReached(_:)`` must be called next; `nil` if no change has a deadline.
    var nextWake: LeaseClock.Instant? { changes.compactMap(\.deadline).min() }

    func isWorthWarning(at now: LeaseClock.Instant) -> Bool { changes.contains { $0.isWorthWarning(at: now) } }

    /// The changes that have ended since the last call, to be delivered.
    mutating func takeEnded() -> [(change: any AnyLeaseChange, end: ChangeEnd)] { exchange(&ended, with: []) }

    // MARK: Events of callers

    mutating func add(_ change: PendingChange) {
        // A release cancels the pending acquires and heartbeats of its owner: their retries could restore the claim.
        if case .release(let owner, _) = change.purpose { fail(CancellationError()) { $0.purpose.requester == owner } }
        let position = change.purpose.goesFirst ? changes.prefix(while: \.purpose.goesFirst).count : changes.count
        changes.insert(change, at: position)
    }

    /// Ends a change whose caller has stopped waiting.
    mutating func cancel(_ id: UInt64) { fail(CancellationError()) { $0.id == id } }

    mutating func close() { fail(LockError.closed(store: store)) { _ in true } }

    mutating func clockReached(_ now: LeaseClock.Instant) {
        end { change in
            guard let deadline = change.deadline, deadline <= now else { return nil }
            return .failure(change.timeoutError)
        }
    }

    // MARK: Events of an attempt

    /// Begins an attempt with all changes. A recent view in the cache saves the read.
    mutating func begin(cached: LeaseView?, isRecent: Bool, _ moment: Moment) -> Step {
        for index in changes.indices { changes[index].stage = .attempted }
        isUrgent = cached?.hasOffer(for: client) == true || changes.contains(where: \.purpose.isUrgent)
        pace.attemptBegan(at: moment.now)
        guard isRecent, let cached, let object = cached.object, object.version > staleVersion else { return .read }
        return plan(on: cached, isCurrent: false, moment)
    }

    /// Plans the attempt on the view that a read has returned.
    mutating func received(_ view: LeaseView, _ moment: Moment) -> Step { plan(on: view, isCurrent: true, moment) }

    /// Plans on the Lease that was just created. After a slow reply it reads first: that reply bounds the server's
    /// clock so roughly that the ``QuietPeriod`` would begin seconds late.
    mutating func created(_ view: LeaseView, _ moment: Moment) -> Step {
        view.server.roundTrip < WriteLatency.slow ? received(view, moment) : .read
    }

    /// Ends the changes of an update that the server has accepted. They fail if the reply lacks the annotation that was
    /// sent, since an admission webhook may have dropped it.
    mutating func stored(_ view: LeaseView) -> Step {
        guard let update = inFlight, view.annotation.lastWrite == update.stamp else {
            let reason = "the annotation \(Annotation.key) was not stored; allow it in the admission rules"
            return failed(APIFailure(.final, .storeFailed(store: store, reason: reason)), at: view.received)
        }
        inFlight = nil
        end { $0.stage == .writing ? .success(update.sent) : nil }
        return succeeded()
    }

    /// Schedules a retry, since another write has reached the server first.
    mutating func conflicted(at now: LeaseClock.Instant) -> Step {
        let update = inFlight.take()
        staleVersion = update?.baseVersion ?? .max
        turns.conflicted(after: update?.sent.duration(to: now) ?? .zero)
        let takesTurns = turns.areInUse && changes.contains(where: \.purpose.isRenewal)
        let retry = pace.retryTime(afterConflictAt: now, isUrgent: isUrgent, takesTurns: takesTurns)
        return pauseForOtherWriters(until: retry, at: now)
    }

    /// Handles a failed request. Each change of the attempt is retried or ended, as its own retry policy says.
    mutating func failed(_ failure: APIFailure, at now: LeaseClock.Instant) -> Step {
        if let update = inFlight.take(), failure.mayTakeEffect { unansweredVersion = update.baseVersion }
        staleVersion = .max
        var next: LeaseClock.Instant?
        end { change in
            guard change.stage != .queued else { return nil }
            guard let time = change.failed(failure, at: now) else { return .failure(failure.error) }
            next = next ?? time
            return nil
        }
        return next.map(Step.pause) ?? .begin
    }

    // MARK: Planning

    /// Applies the changes of this attempt to `view`, and decides whether to write, read, pause, or answer at once.
    ///
    /// `isCurrent` says that the view was requested in this attempt. A cached one is only good enough for an update.
    private mutating func plan(on view: LeaseView, isCurrent: Bool, _ moment: Moment) -> Step {
        let now = moment.now
        var draft = LeaseDraft(on: view, client: client, moment)
        for index in changes.indices where changes[index].stage == .attempted {
            if draft.isFull {
                changes[index].stage = .queued
            } else {
                changes[index].hasEffect = draft.apply(&changes[index].change)
            }
        }
        let batch = changes.filter { $0.stage == .attempted }
        guard !batch.isEmpty else { return .begin }
        do {
            try draft.promote()
        } catch {
            return failed(APIFailure(.final, error), at: now)
        }
        pace.holderCount = draft.before.record.holders.count

        // A missing Lease is never in doubt: a late update names the old `uid`, so it cannot recreate the Lease.
        guard let object = view.object else { return draft.hasChanges ? .create : answerWithoutWrite(at: now) }
        let isInDoubt = object.version == unansweredVersion
        guard draft.hasChanges || isInDoubt || batch.contains(where: \.purpose.alwaysWrites) else {
            return isCurrent ? answerWithoutWrite(at: now) : .read
        }
        if yields(batch, draft, on: view, moment) {
            guard isCurrent else { return .read }
            // The changes that may not wait need no write (see `canYield`), so they are answered from this read.
            end { $0.stage == .attempted && !$0.purpose.mayYield ? .success(now) : nil }
            return pauseForOtherWriters(until: now.advanced(by: QuietPeriod.pollInterval), at: now)
        }
        if let end = endOfWaitForTurn(batch, draft, on: view, moment) {
            awaitsTurn = true
            guard isCurrent else { return .read }
            return pauseForOtherWriters(until: min(end, now.advanced(by: QuietPeriod.pollInterval)), at: now)
        }
        awaitsTurn = false

        for index in changes.indices where changes[index].stage == .attempted { changes[index].stage = .writing }
        inFlight = Update(baseVersion: object.version, stamp: draft.stamp, sent: now)
        return .update(draft.replacing(object))
    }

    /// Whether a write is held back for a ``QuietPeriod``.
    private mutating func yields(_ batch: [PendingChange], _ draft: LeaseDraft, on view: LeaseView, _ moment: Moment)
        -> Bool
    {
        let isWithdrawal = batch.contains(where: \.purpose.alwaysWrites)
        let quiet = QuietPeriod(latency: moment.latency.high, isWithdrawal: isWithdrawal)
        // Closing must leave no claim. It cannot wait for a slow write anyway.
        if moment.isClosing, !quiet.isSlow { return false }
        let canWait = !draft.changesHolders && !view.awaitsAnswer(of: client) && batch.allSatisfy(Self.canYield)
        return pace.yields(if: canWait && quiet.isOn(in: view, at: moment.now), atMost: quiet.longest, at: moment.now)
    }

    /// Whether a change can wait for its write, or needs none.
    private static func canYield(_ change: PendingChange) -> Bool {
        guard case .trying = change.purpose else { return change.purpose.mayYield }
        return !change.hasEffect && !change.hasLostReply
    }

    /// Until when a write waits for the renewals of other holders; `nil` if it does not. A grant or a hand-over never
    /// waits.
    private mutating func endOfWaitForTurn(
        _ batch: [PendingChange],
        _ draft: LeaseDraft,
        on view: LeaseView,
        _ moment: Moment
    ) -> LeaseClock.Instant? {
        guard batch.contains(where: \.purpose.isRenewal), batch.allSatisfy(Self.canAwaitTurn) else { return nil }
        guard !draft.isFull, !view.awaitsAnswer(of: client) else { return nil }
        return turns.waitEnd(for: draft, on: view, client: client, moment)
    }

    private static func canAwaitTurn(_ change: PendingChange) -> Bool {
        switch change.purpose {
        case .renewal(let time): time > .zero
        case .waiting: true
        default: false
        }
    }

    private mutating func answerWithoutWrite(at now: LeaseClock.Instant) -> Step {
        end { $0.stage == .attempted ? .success(now) : nil }
        return succeeded()
    }

    private mutating func succeeded() -> Step {
        unansweredVersion = nil
        staleVersion = 0
        pace.reset()
        turns = HolderTurns()
        awaitsTurn = false
        return .begin
    }

    /// Pauses, so that another client's write gets through. All changes return to the queue.
    private mutating func pauseForOtherWriters(until end: LeaseClock.Instant, at now: LeaseClock.Instant) -> Step {
        for index in changes.indices { changes[index].requeue(at: now) }
        return .pause(until: end)
    }

    // MARK: Ending

    private mutating func fail(_ error: any Error, where isMeant: (PendingChange) -> Bool) {
        end { isMeant($0) ? .failure(error) : nil }
    }

    /// Ends each change for which `result` returns a value: the time at which its write was sent, or an error.
    private mutating func end(_ result: (inout PendingChange) -> Result<LeaseClock.Instant, any Error>?) {
        for var pending in exchange(&changes, with: []) {
            guard let sent = result(&pending) else {
                changes.append(pending)
                continue
            }
            let mayBeWritten = pending.hasLostReply || pending.stage == .writing && inFlight != nil
            ended.append((pending.change, ChangeEnd(sent: sent, mayBeWritten: mayBeWritten)))
        }
    }
}
