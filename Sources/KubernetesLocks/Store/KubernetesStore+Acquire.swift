public import DistributedLocks
import NetworkSupport
import Synchronization

extension KubernetesStore: Interruptible {
    /// Acquires the claim, or waits in the queue for it; see `LockStore.acquire`.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        await awaitCredentials()
        defer { monitor.endWait(request.claim) }
        return try await waiters.acquire(request, by: LeaseAcquire(request, on: self))
    }
}

/// One call of ``KubernetesStore/acquire(_:)``.
private final class LeaseAcquire: QueueRequest {
    private let store: KubernetesStore
    private let claimant: Claimant
    private let mayWait: Bool
    private let purpose: ChangePurpose
    private let interruption: Interruption
    private let mayBeWritten = Atomic(false)
    private let wasQueued = Atomic(false)

    private var api: APIClient { store.api }

    init(_ request: LockRequest, on store: KubernetesStore) {
        self.store = store
        claimant = Claimant(request, nonce: 0)
        mayWait = request.waitLimit != .none
        let end = store.effort(for: request.waitLimit).end
        purpose = mayWait ? .waiting(request.claim.owner, until: end) : .trying(request.claim.owner)
        interruption = request.interruption
    }

    var isConnected: Bool { api.health.isConnected }

    /// A withdrawal takes several round trips. That it is slow does not make a timeout an outage.
    var lastAnswer: LeaseClock.Instant? {
        let health = api.health
        guard let last = health.lastAnswer, health.lastOutage ?? last <= last else { return nil }
        let isAnswering = wasQueued.load(ordering: .relaxed) || last.duration(to: api.clock.now) < .seconds(3)
        return isAnswering ? api.clock.now : last
    }

    func connect(_ wait: ConnectionWait) async throws { try await api.connect(wait) }

    /// The writer retries until the wait limit, and gives each request its own deadline.
    func ask(_ attempt: QueueAttempt, until _: LeaseClock.Instant) async throws -> QueueAnswer {
        try Task.checkCancellation()
        let claimant = claimant.queued(at: attempt.queuedAt)
        let change = store.writer.submit(claimant.claim.name, purpose) {
            [mayWait, label = store.label] annotation, write, _ in
            // Each write promotes one waiter. Only after the last one is it known whether the name is busy.
            let isEarly = !mayWait && annotation.record.canPromote
            let answer = isEarly ? nil : try annotation.ask(claimant, mayWait: mayWait, write, store: label)
            return (answer, annotation.blocker)
        }
        let outcome = await change.outcome(interruptedBy: interruption)
        if outcome.end.mayBeWritten { mayBeWritten.store(true, ordering: .relaxed) }
        // The time was up before it could join the queue, for example in a quiet period.
        if case .failure(RequestFailure.overdue) = outcome.end.sent, attempt.isFirst, !outcome.end.mayBeWritten,
            store.isAnswering, case .success((.queued(_, let ahead)?, let blocker)) = outcome.lastResult
        {
            return .busy(Contention(holders: blocker.holders, ahead: ahead))
        }
        let ((answer, blocker), sent) = try outcome.get()
        switch answer {
        case nil: return .declined(queuedAt: 0)
        case .granted(let token): return .granted(ServerGrant(token: token, confirmed: sent))
        case .queued(let place, let ahead):
            guard mayWait else { return .busy(Contention(holders: blocker.holders, ahead: ahead)) }
            wasQueued.store(true, ordering: .relaxed)
            defer { store.monitor.beginWait(claimant.claim) }
            return .queued(store.waiters.admit(claimant.queued(at: place), behind: blocker, ahead: ahead, sent: sent))
        }
    }

    func withdraw(until deadline: LeaseClock.Instant) async throws -> Contention? {
        store.monitor.endWait(claimant.claim)
        let owner = claimant.claim.owner
        let change = store.writer.submit(claimant.claim.name, .release(owner, until: deadline)) { annotation, _, _ in
            defer { annotation.record.remove(owner) }
            return annotation.record[owner]?.state == .waiting ? annotation.record.contention(of: owner) : nil
        }
        return try await change.outcome().get().value
    }

    func hold(_ grant: ServerGrant) throws(LockError) -> HolderSignals {
        let (claim, signals) = (claimant.claim, HolderSignals(noticingWaiters: true))
        guard store.monitor.change(claim, { $0.enter(claim, at: (), .held((), signals)) }) else {
            throw .closed(store: store.label)
        }
        // A repeated request may be granted while its first copy still waits.
        store.waiters.endWait(of: claim.owner, with: .again)
        store.monitor.review(claim.name)
        return signals
    }

    func failed(isUntouched: Bool) {
        store.monitor.change(claimant.claim) { $0.acquireFailed(claimant.claim, at: (), isUntouched: isUntouched) }
    }

    /// The writer has retried already.
    func classify(_ error: any Error) -> QueueRefusal {
        QueueRefusal(.never, isCertain: !mayBeWritten.load(ordering: .relaxed))
    }

    func translate(_ error: any Error) -> any Error { store.translate(error, claimant.claim.name) }
}
