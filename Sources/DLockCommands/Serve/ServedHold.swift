import DistributedLocks
import Synchronization

/// The locks of one request of `dlock serve`, from their grant to their release.
///
/// The work runs in another process, the "owner", which has to stop it in time. So the owner is sent `held` with a
/// deadline, `renewed` when the deadline moves, and `lost` when it has to stop. ``HoldMachine`` decides what the owner
/// is told and when; this type sends the events and sets the timers.
///
/// A hold has no task. The task that has acquired the locks would keep its whole async stack, about 20 KiB.
final class ServedHold: Sendable {
    /// Releases the locks of a hold, and returns the event `ended`. It is the last step of its task, and may cancel it.
    typealias Ending = @Sendable (ServedHold) async -> ServeEvent

    private struct State {
        var machine: HoldMachine
        var timer: Timers.Ticket?
        var loss: ServeFailure?
        var isReported = false
        var isReleasingEarly = false
        var hasReportedRelease = false
        var isEnding = false
    }

    /// Most holds end within milliseconds. So a *young* hold has no timer: within this time, the session calls
    /// ``mature()`` for all that are left.
    static let youth = Duration.milliseconds(100)

    private let id: Int64
    private let name: LockName
    private let leases: LeaseGroup
    private let grant: ServeEvent.Grant
    private let holdAtMost: Duration?
    private let session: ServeSession
    private let ending: Ending
    private let state: Mutex<State>

    init(
        id: Int64,
        name: LockName,
        leases: LeaseGroup,
        grant: ServeEvent.Grant,
        holdAtMost: Duration?,
        session: ServeSession,
        ending: @escaping Ending = { await $0.release() }
    ) {
        self.id = id
        self.name = name
        self.leases = leases
        self.grant = grant
        self.holdAtMost = holdAtMost
        self.session = session
        self.ending = ending
        state = Mutex(State(machine: HoldMachine(holdAtMost: holdAtMost, at: session.clock.now)))
    }

    /// Why the locks were lost; `nil` while they are held.
    var loss: ServeFailure? { state.withLock { $0.loss } }

    /// Whether the owner was sent `held`, so that its work may have begun.
    var isReported: Bool { state.withLock { $0.isReported } }

    /// Reports the grant. Renewals and a loss are reported from then on, until ``end()``.
    ///
    /// Returns `false` if the owner does not get the locks, since they are lost already or the task is cancelled.
    func begin() -> Bool {
        if let error = leases.handOut() {
            state.withLock { $0.loss = ServeFailure(error) }
            return false
        }
        guard !Task.isCancelled else { return false }
        // In a task, since reading a lease's state under the mutex can itself announce the loss.
        leases.notifyOfLoss { Task(executorPreference: self.session.executor) { self.update() } }
        return state.withLock { state in
            let now = session.clock.now
            report(&state, at: now)
            // Twice the time, so that a late call of `mature` delays no event.
            if let due = state.machine.nextUpdate, now.duration(to: due) <= Self.youth + Self.youth { setTimer(&state) }
            return state.isReported
        }
    }

    /// Sets the timer, which a young hold does not have.
    func mature() {
        state.withLock { state in
            if !state.isEnding, state.timer == nil { setTimer(&state) }
        }
    }

    /// Makes the release take effect at `end` at the earliest.
    func keep(until end: LeaseClock.Instant) { leases.keep(until: end) }

    /// Stops the events, and releases the locks. Returns the event `ended`.
    func end() async -> ServeEvent {
        let timer = state.withLock { state in
            state.isEnding = true
            return state.timer.take()
        }
        session.timers.cancel(timer)
        return await ending(self)
    }

    /// For an ``Ending``: releases the locks. Returns the event `ended`, with `error` if there is one, and else with
    /// the first loss.
    ///
    /// `hasProtectedWork` says that the locks were valid when a job's work ended. They can have run out since, while
    /// the store did not take the job's mark. That has not harmed the finished work.
    func release(with error: ServeFailure? = nil, hasProtectedWork: Bool = false) async -> ServeEvent {
        ended(await leases.release(), error, hasProtectedWork: hasProtectedWork)
    }

    /// Not inlined: its variables would be part of the async frame of each release.
    @inline(never)
    private func ended(_ results: [Lease.ReleaseResult], _ error: ServeFailure?, hasProtectedWork: Bool) -> ServeEvent {
        var failure = error ?? loss
        for case (let lease, .alreadyLost(let reason)) in zip(leases.leases, results) where failure == nil {
            if hasProtectedWork, !reason.isReportedByStore { continue }
            failure = ServeFailure(loss: reason, message: lease.lossMessage(reason))
        }
        return .ended(id: id, failure, isPending: results.contains(.pending))
    }

    /// Sends the events that are due now.
    func update() {
        state.withLock { state in
            guard !state.isEnding else { return }
            report(&state, at: session.clock.now)
            setTimer(&state)
        }
    }

    private func setTimer(_ state: inout State) {
        session.timers.cancel(state.timer)
        state.timer = state.machine.nextUpdate.map { due in session.timers.schedule(at: due) { self.update() } }
    }

    /// Sends the events that are due. This happens under the mutex, so that they keep their order, and none follows
    /// `ended`.
    private func report(_ state: inout State, at now: LeaseClock.Instant) {
        // Read `validUntil` before the state: a lease that has just ended may have no deadline any more.
        let validUntil = leases.validUntil
        let owner = session.ownerClock.withLock { $0 }
        switch state.machine.update(state: leases.state, validUntil: validUntil, owner: owner, at: now) {
        case .reportHeld(let deadline):
            state.isReported = true
            session.send(.held(id: id, grant, deadline))
        case .reportRenewed(let deadline):
            session.send(.renewed(id: id, deadline))
        case .reportLost(let reason):
            let failure = failure(reason)
            state.loss = failure
            session.send(.lost(id: id, failure))
        // Lost before `held` was sent, so the owner learns of it only from `ended`.
        case .refuse(let reason):
            state.loss = failure(reason)
        case .release:
            state.isReleasingEarly = true
            releaseEarly()
        case nil:
            break
        }
        reportRelease(&state)
    }

    /// `holdAtMost` has passed, so the locks go without the owner's `release`.
    private func releaseEarly() {
        Task(executorPreference: session.executor) { [self] in
            await leases.release()
            state.withLock { state in
                state.isReleasingEarly = false
                if !state.isEnding { reportRelease(&state) }
            }
        }
    }

    /// `released` tells the owner that no lock is left, so that its `release` cannot free one too early.
    private func reportRelease(_ state: inout State) {
        guard state.isReported, state.loss != nil, !state.hasReportedRelease, !state.isReleasingEarly else { return }
        guard leases.leases.allSatisfy({ !$0.state.isValid }) else { return }
        state.hasReportedRelease = true
        session.send(.released(id: id))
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
