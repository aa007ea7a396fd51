package import DistributedLocks
import Synchronization

/// The client's state of one claim (one request for a lock), from its first request to the server until its release.
///
/// A ``QueueClient`` keeps the record in its table for as long as the server may have the claim, so that closing can
/// release it. The record also carries the signals that tell the claim's lease of a loss or of a waiter.
///
/// ```
///   asking ◀──▶ waiting
///     ├── granted ──▶ held ─────┐
///     └── error ────▶ failed ───┴──▶ releasing ──▶ ended
/// ```
///
/// A claim that was acquired elsewhere and is attached to this process begins as *held*. A release may come in any
/// phase. A claim also ends when the lock is unavailable, or when it is lost or detached. If a release overtakes an
/// acquire, the reply to that acquire puts the record back into the table.
package final class ClaimRecord: Sendable {
    /// Only ``ClaimRecords`` changes the phase, so that the table and the phase always agree.
    enum Phase {
        /// The acquire is running, and is not waiting in the queue.
        case asking
        /// The server has queued the claim. The acquire sleeps until the slot, a latch, is opened.
        case waiting(WaitSlot<ServerGrant>)
        case held
        /// The acquire has thrown an error. The core (`LockService`) will call release to clean up.
        case failed
        /// A release is running, or has failed and will be retried.
        case releasing
        /// The record is not in the table: not yet, or not any more.
        case ended
    }

    /// The state of a claim that holds its lock.
    struct Hold {
        var isExclusive = false
        /// Whether no other claim is known to have wanted the lock, and the mode has not changed. Only such a claim can
        /// take the fast release, which hands nothing over.
        var isUncontended = false
        /// Whether the holder knows that another claim waits.
        var isAwaited = false
        /// Whether this process only uses a detached claim, which then stays held when the store closes.
        var isBorrowed = false
        /// Whether a snapshot that this client has asked for has the claim.
        var isInSnapshot = false
        /// How many leases of this process have attached the claim.
        var attachments = 0
        var writerToken: FencingToken?
    }

    /// The server's reply that it has queued the claim, on its way from the connection to the task that acquires.
    final class Admission: Sendable {
        let slot: WaitSlot<ServerGrant>
        let contention: Contention
        /// See ``Claimant/queuedAt``.
        let queuedAt: Int64

        init(slot: WaitSlot<ServerGrant>, contention: Contention, queuedAt: Int64) {
            self.slot = slot
            self.contention = contention
            self.queuedAt = queuedAt
        }
    }

    struct State {
        var phase = Phase.ended
        /// Increases with each change of phase in the table, and so orders the records.
        var sequence: UInt64 = 0
        var hold = Hold()
        /// Kept until the acquire takes it. The slot may have been opened by then.
        var admission: Admission?
        var wasQueued = false
        var hasSeenOthers = false
        /// Whether a message from the server has reported a forced release.
        var isRevoked = false
        /// When a deferred release is to free the lock.
        var keptUntil: LeaseClock.Instant?
        /// Receives the result of a prompt release, which has no task that could await it.
        var report: (@Sendable (PromptRelease) -> Void)?
        /// The timer that drops the record if its failed release is not retried.
        var expiry: Timers.Ticket?
        /// Lets closing wait for a running acquire: made by closing, and opened when the acquire ends.
        var acquireEnd: Latch<Void>?
    }

    /// The claim as it was requested.
    package let claimant: Claimant
    /// What the caller's wait limit means for each step of the acquire.
    package let effort: AcquireEffort
    /// Ends the long steps of the acquire when the service closes.
    package let interruption: Interruption
    /// A queue position that outlasts this claim. Only the requests of a pool have one.
    let place: KeptPlace?
    /// Lock order: no other mutex is taken under this one, except that of the timers.
    let state = Mutex(State())
    private let signals = LazySignals()
    private let stored = Atomic(false)
    /// Its place in a run of requests for one name, if it is part of one.
    package let turn: (any RequestTurn)?

    init(_ request: borrowing LockRequest, nonce: UInt64, effort: AcquireEffort) {
        claimant = Claimant(request, nonce: nonce)
        interruption = request.interruption
        place = request.place
        turn = request.turn
        self.effort = effort
    }

    package var claim: LockClaim { claimant.claim }
    package var name: LockName { claimant.claim.name }
    package var mode: LockMode { claimant.claim.mode }
    package var owner: OwnerID { claimant.claim.owner }
    package var mayWait: Bool { effort.waitLimit != .none }

    /// Whether the claim asks to go ahead of ordinary waiters (`--next`), and the store still has to compute its queue
    /// position (``NextPlace``) from the server's clock.
    package func lacksNextPlace(_ attempt: QueueAttempt) -> Bool {
        claimant.requester.goesNext && mayWait && attempt.queuedAt == 0
    }

    /// Whether the server may have the claim.
    package var mayBeStored: Bool { stored.load(ordering: .acquiring) }

    /// Records that a request for this claim may have taken effect on the server.
    package func markStored() { stored.store(true, ordering: .releasing) }

    var phase: Phase { state.withLock { $0.phase } }

    /// `false` only if the acquire has failed, and certainly without any effect on the server.
    var needsRelease: Bool {
        if case .failed = phase { mayBeStored } else { true }
    }

    /// Whether the reply to the current request has queued the claim.
    package var isAdmitted: Bool { state.withLock { $0.admission != nil } }

    /// Whether any reply so far has queued the claim.
    package var wasQueued: Bool { state.withLock { $0.wasQueued } }

    /// Records that the store has seen another claim in the way, although this one is not queued yet.
    package func markBlocked() { state.withLock { $0.hasSeenOthers = true } }

    /// Whether the claim has met contention, so that an expired wait can count as a timeout and not as an outage.
    var wasBlocked: Bool { state.withLock { $0.wasQueued || $0.hasSeenOthers } }
}

extension ClaimRecord {
    package var isHeld: Bool {
        if case .held = phase { true } else { false }
    }

    package var isAttached: Bool { state.withLock { $0.hold.attachments > 0 } }

    /// Whether the claim currently holds its lock exclusively. An upgrade or downgrade changes this, but not ``mode``.
    package var isExclusive: Bool {
        get { state.withLock { $0.hold.isExclusive } }
        set { state.withLock { $0.hold.isExclusive = newValue } }
    }

    /// The fencing token of a writer that may have upgraded from a reader. Renewals send it, since a server with
    /// outdated data can still list the claim as a reader.
    package var writerToken: FencingToken? {
        get { state.withLock { $0.hold.writerToken } }
        set { state.withLock { $0.hold.writerToken = newValue } }
    }

    /// Whether the holder knows that another claim waits.
    package var isAwaited: Bool { state.withLock { $0.hold.isAwaited } }

    /// The reason to report if the claim turns out to be lost.
    package var lossReason: LossReason { state.withLock { $0.isRevoked } ? .revoked : .removed }

    /// Rules out the fast release before an upgrade or downgrade, since a release must then check how the lock is held.
    package func beginModeChange() { state.withLock { $0.hold.isUncontended = false } }

    package var isInSnapshot: Bool { state.withLock { $0.hold.isInSnapshot } }

    /// Records that a snapshot has the claim. Its release needs another one, so it cannot take the fast path.
    package func markInSnapshot() {
        state.withLock { state in
            state.hold.isInSnapshot = true
            state.hold.isUncontended = false
        }
    }

    /// Tells the holder that another claim waits.
    package func reportWaiter() {
        state.withLock { state in
            state.hold.isAwaited = true
            state.hold.isUncontended = false
        }
        contentionSignal.raise()
    }
}

extension ClaimRecord: GrantSignalSource {
    package var lossSignal: LossSignal { signals.loss }
    package var contentionSignal: ContentionSignal { signals.contention }
    package func reportLoss(to listener: any LossListener) { signals.reportLoss(to: listener) }
}
