import DistributedLocks
import Synchronization

/// The locks of one request of `dlock serve`, from their grant to their release.
///
/// The work runs in another process, the "owner", which has to stop it in time. So the owner is sent `held` with a
/// deadline, `renewed` when the deadline moves, and `lost` when it has to stop. ``HoldMachine`` decides what the owner
/// is told and when; this type sends the events and sets the timers.
struct ServedHold {
    private let id: Int64
    private let name: LockName
    private let leases: LeaseGroup
    private let holdAtMost: Duration?
    private let session: ServeSession
    /// Why the locks were lost; `nil` while they are held.
    private(set) var loss: ServeFailure?
    /// Whether the owner was sent `held`, so that its work may have begun.
    private(set) var isReported = false

    init(id: Int64, name: LockName, leases: LeaseGroup, holdAtMost: Duration?, session: ServeSession) {
        self.id = id
        self.name = name
        self.leases = leases
        self.holdAtMost = holdAtMost
        self.session = session
    }

    /// Reports the grant, its renewals and its loss, until the task is cancelled.
    ///
    /// Returns at once if the locks are lost before the owner has them.
    mutating func keep(reporting grant: ServeEvent.Grant) async {
        if let error = leases.handOut() {
            loss = ServeFailure(error)
            return
        }
        let (wakes, waker) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        var nextWake = wakes.makeAsyncIterator()
        leases.onLoss { _, _ in waker.yield() }
        var machine = HoldMachine(holdAtMost: holdAtMost, at: session.service.clock.now)
        var hasReportedRelease = false
        while !Task.isCancelled {
            switch update(&machine) {
            case .reportHeld(let deadline):
                isReported = true
                session.send(.held(id: id, grant, deadline))
            case .reportRenewed(let deadline):
                session.send(.renewed(id: id, deadline))
            case .reportLost(let reason):
                let failure = failure(reason)
                loss = failure
                session.send(.lost(id: id, failure))
            // Lost before `held` was sent, so the owner learns of it only from `ended`.
            case .refuse(let reason):
                loss = failure(reason)
                return
            // `holdAtMost` has passed, so the locks go without the owner's `release`.
            case .release:
                await leases.release()
            case nil:
                break
            }
            // `released` tells the owner that no lock is left, so that its `release` cannot free one too early.
            if loss != nil, !hasReportedRelease, leases.leases.allSatisfy({ !$0.state.isValid }) {
                hasReportedRelease = true
                session.send(.released(id: id))
            }
            let timer = machine.nextUpdate.map { session.timers.schedule(at: $0) { waker.yield() } }
            await nextWake.next(isolation: #isolation)
            session.timers.cancel(timer)
        }
    }

    /// Releases the locks. Returns the event `ended`, with `error` if there is one, and else with the first loss.
    ///
    /// `hasProtectedWork` says that the locks were valid when a job's work ended. They can have run out since, while
    /// the store did not take the job's mark. That has not harmed the finished work.
    func release(with error: ServeFailure? = nil, hasProtectedWork: Bool = false) async -> ServeEvent {
        var failure = error ?? loss
        let results = await leases.release()
        for case (let lease, .alreadyLost(let reason)) in zip(leases.leases, results) where failure == nil {
            if hasProtectedWork, !reason.isReportedByStore { continue }
            failure = ServeFailure(loss: reason, message: lease.lossMessage(reason))
        }
        return .ended(id: id, failure, isPending: results.contains(.pending))
    }

    private func update(_ machine: inout HoldMachine) -> HoldMachine.Effect? {
        let now = session.service.clock.now
        // Read `validUntil` before the state: a lease that has just ended may have no deadline any more.
        let validUntil = leases.validUntil
        let owner = session.ownerClock.withLock { $0 }
        return machine.update(state: leases.state, validUntil: validUntil, owner: owner, at: now)
    }

    private func failure(_ reason: LossReason) -> ServeFailure {
        if reason == .heldTooLong, let limit = holdAtMost {
            let rule = "it may be held for at most \(limit.shortText)"
            let advice = "so the work has to end within \(HoldMachine.workTime(holdAtMost: limit).shortText)"
            return ServeFailure(loss: reason, message: "lost the lock \"\(name)\": \(rule), \(advice)")
        }
        let lease = leases.leases.first { !$0.state.isValid } ?? leases.leases.first { $0.state != .held }
        return ServeFailure(loss: reason, message: (lease ?? leases.leases[0]).lossMessage(reason))
    }
}
