public import DistributedLocks
import NetworkSupport
import Synchronization

extension KubernetesStore: Interruptible {
    /// Acquires the claim, or waits in the queue for it; see `LockStore.acquire`.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        // A plugin may take longer than a request. Connecting reports its error.
        _ = try? await api.credentials.credentials()
        defer { monitor.endWait(request.claim) }
        return try await waiters.acquire(request, by: LeaseAcquire(request, on: self))
    }
}

/// One call of ``KubernetesStore/acquire(_:)``.
private final class LeaseAcquire: QueueRequest {
    private let store: KubernetesStore
    private let claimant: Claimant
    private let mayWait: Bool
    private let mayBeWritten = Atomic(false)
    private let wasQueued = Atomic(false)

    private var api: APIClient { store.api }

    init(_ request: LockRequest, on store: KubernetesStore) {
        (self.store, claimant, mayWait) = (store, Claimant(request, nonce: 0), request.waitLimit != .none)
    }

    var isConnected: Bool { api.health.isConnected }

    /// A withdrawal takes several round trips. That it is slow does not make a timeout an outage.
    var lastAnswer: LeaseClock.Instant? {
        let health = api.health
        guard let last = health.server?.received, health.lastOutage ?? last <= last else { return nil }
        let isAnswering = wasQueued.load(ordering: .relaxed) || last.duration(to: api.clock.now) < .seconds(3)
        return isAnswering ? api.clock.now : last
    }

    func connect(_ wait: ConnectionWait) async throws { try await api.connect(wait) }

    func ask(_ attempt: QueueAttempt, until deadline: LeaseClock.Instant) async throws -> QueueAnswer {
        try Task.checkCancellation()
        let (claimant, mayWait, label) = (claimant.queued(at: attempt.queuedAt), mayWait, store.label)
        let change = store.writer.submit(claimant.claim.name, mayWait ? .waiting : .trying) { annotation, write, _ in
            // Each write promotes one waiter. Only after the last one is it known whether the name is busy.
            let isEarly = !mayWait && annotation.record.canPromote
            return (
                isEarly ? nil : try annotation.ask(claimant, mayWait: mayWait, write, store: label), annotation.blocker
            )
        }
        do {
            let ((answer, blocker), sent) = try await change.value(until: deadline, api.timers)
            switch answer {
            case nil:
                if change.mayBeWritten { mayBeWritten.store(true, ordering: .relaxed) }
                return .declined(queuedAt: 0)
            case .granted(let token): return .granted(ServerGrant(token: token, confirmed: sent))
            case .queued(let place, let ahead):
                guard mayWait else { return .busy(Contention(holders: blocker.holders, ahead: ahead)) }
                wasQueued.store(true, ordering: .relaxed)
                defer { store.monitor.beginWait(claimant.claim) }
                return .queued(
                    store.waiters.admit(claimant.queued(at: place), behind: blocker, ahead: ahead, sent: sent)
                )
            }
        } catch {
            // After a timeout or a cancellation the write may be in flight.
            let isUncertain = change.mayBeWritten || (error as? LockError)?.isOutage ?? true
            if isUncertain { mayBeWritten.store(true, ordering: .relaxed) }
            throw error
        }
    }

    func withdraw(until deadline: LeaseClock.Instant) async throws -> Contention? {
        store.monitor.endWait(claimant.claim)
        let change = store.writer.submit(claimant.claim.name, .release) {
            [owner = claimant.claim.owner] annotation, _, _ in
            defer { annotation.record.remove(owner) }
            return annotation.record[owner]?.state == .waiting ? annotation.record.contention(of: owner) : nil
        }
        return try await change.value(until: deadline, api.timers).value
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

    func classify(_ error: any Error) -> QueueRefusal {
        let isOutage = error as? RequestFailure == .overdue || (error as? LockError)?.isOutage == true
        return QueueRefusal(
            isOutage && api.health.hasBeenConnected ? .afterPause(warns: true) : .never,
            isCertain: !mayBeWritten.load(ordering: .relaxed)
        )
    }

    func translate(_ error: any Error) -> any Error {
        (error as? RequestFailure)?.lockError(store: store.label) ?? error
    }
}
