package import DistributedLocks
import Synchronization

/// One claim of a ``QueueClient``, from its first request to its release: its terms, its phase, and its signals.
///
/// ```
///   asking ◀──▶ waiting
///     ├── granted ──▶ held ─────┐
///     └── error ────▶ failed ───┴──▶ releasing ──▶ ended
/// ```
///
/// An attached claim begins as *held*. A release may come in any phase. A claim also ends when it is unavailable, lost
/// or detached. If a release overtakes an acquire, the answer to that acquire enters the record again.
package final class ClaimRecord: Sendable {
    /// Only ``ClaimRecords`` changes the phase.
    enum Phase {
        /// Its acquire is running, outside of the queue.
        case asking
        case waiting(WaitSlot<ServerGrant>)
        case held
        /// Its acquire has thrown an error. The core will release it.
        case failed
        /// A release is running, or has failed and will be retried.
        case releasing
        /// It is not in the table: not yet, or no longer.
        case ended
    }

    /// What is known of a holder.
    struct Hold {
        var isExclusive = false
        /// Whether no other claim is known to have wanted the lock, and the mode has not changed.
        var isUncontended = false
        /// Whether the holder knows that another claim waits.
        var isAwaited = false
        /// Whether a message has said that it was released by force.
        var isRevoked = false
        /// Whether it stays held when the store closes.
        var isBorrowed = false
        /// How many leases of this process have attached it.
        var attachments = 0
        var writerToken: FencingToken?
    }

    /// The server's answer that has queued the claim.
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
        /// Orders the records by their last change of phase.
        var number: UInt64 = 0
        var hold = Hold()
        /// Kept until the acquire takes it. The wait may have ended by then.
        var admission: Admission?
        var wasQueued = false
        var hasSeenOthers = false
        /// The end of a deferred release.
        var keptUntil: LeaseClock.Instant?
        /// Gets the answer to a release that has no task.
        var report: (@Sendable (PromptRelease) -> Void)?
        /// Forgets a failed release that is not retried.
        var expiry: Timers.Ticket?
        /// Made by closing, and opened when the acquire ends.
        var acquireEnd: Latch<Void>?
    }

    /// The claim as it was requested.
    package let claimant: Claimant
    /// What the caller's wait limit means for each step of the acquire.
    package let effort: AcquireEffort
    package let interruption: Interruption
    let place: KeptPlace?
    /// No other lock is taken under this one, except that of the timers.
    let state = Mutex(State())
    private let signals = LazySignals()
    private let stored = Atomic(false)

    init(_ request: borrowing LockRequest, nonce: UInt64, effort: AcquireEffort) {
        claimant = Claimant(request, nonce: nonce)
        interruption = request.interruption
        place = request.place
        self.effort = effort
    }

    package var claim: LockClaim { claimant.claim }
    package var name: LockName { claimant.claim.name }
    package var mode: LockMode { claimant.claim.mode }
    package var owner: OwnerID { claimant.claim.owner }
    package var mayWait: Bool { effort.waitLimit != .none }

    /// Whether the store has to get a ``NextPlace`` before the claim can queue.
    package func lacksNextPlace(_ attempt: QueueAttempt) -> Bool {
        claimant.requester.goesNext && mayWait && attempt.queuedAt == 0
    }

    /// Whether the server may have the claim.
    package var mayBeStored: Bool { stored.load(ordering: .acquiring) }

    /// A request may have been carried out.
    package func markStored() { stored.store(true, ordering: .releasing) }

    var phase: Phase { state.withLock { $0.phase } }

    /// `false` if its acquire has failed without reaching the server.
    var needsRelease: Bool {
        if case .failed = phase { mayBeStored } else { true }
    }

    /// Whether the answer to the present request has queued the claim.
    package var isAdmitted: Bool { state.withLock { $0.admission != nil } }

    /// Whether any answer has.
    package var wasQueued: Bool { state.withLock { $0.wasQueued } }

    /// The store has shown another claim in the way, although this one is not queued yet.
    package func markBlocked() { state.withLock { $0.hasSeenOthers = true } }

    var wasBlocked: Bool { state.withLock { $0.wasQueued || $0.hasSeenOthers } }
}

extension ClaimRecord {
    package var isHeld: Bool {
        if case .held = phase { true } else { false }
    }

    package var isAttached: Bool { state.withLock { $0.hold.attachments > 0 } }

    /// Whether it holds its lock as the writer. ``mode`` stays that of the request.
    package var isExclusive: Bool {
        get { state.withLock { $0.hold.isExclusive } }
        set { state.withLock { $0.hold.isExclusive = newValue } }
    }

    /// The token of a writer that may have been a reader. A server with outdated data can still list it as one.
    package var writerToken: FencingToken? {
        get { state.withLock { $0.hold.writerToken } }
        set { state.withLock { $0.hold.writerToken = newValue } }
    }

    /// Whether the holder knows that another claim waits.
    package var isAwaited: Bool { state.withLock { $0.hold.isAwaited } }

    /// The reason of a loss, should there be one.
    package var lossReason: LossReason { state.withLock { $0.hold.isRevoked } ? .revoked : .removed }

    /// A message says that the claim was released by force. Only a check can confirm that.
    package func markRevoked() { state.withLock { $0.hold.isRevoked = true } }

    /// The mode is about to change: from now on a release has to look at how the lock is held.
    package func beginModeChange() { state.withLock { $0.hold.isUncontended = false } }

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
