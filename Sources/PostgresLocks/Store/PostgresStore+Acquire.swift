public import DistributedLocks
import NetworkSupport
import Synchronization

extension PostgresStore: Interruptible {
    /// Acquires the claim, or waits in the queue for it; see `LockStore.acquire`.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        try Task.checkCancellation()
        defer { client.positions.withLock { $0[request.claim.owner] = nil } }
        return try await waiters.acquire(request, by: PostgresAcquire(request, on: self))
    }
}

/// One call of ``PostgresStore/acquire(_:)``.
private final class PostgresAcquire: QueueRequest {
    private let store: PostgresStore
    private let waitLimit: WaitLimit
    private let claimant: Claimant

    init(_ request: LockRequest, on store: PostgresStore) {
        (self.store, waitLimit) = (store, request.waitLimit)
        claimant = Claimant(request, nonce: store.random.next())
    }

    var isConnected: Bool { store.client.session != nil }
    /// A server is not silent just because the client has parked.
    var lastAnswer: LeaseClock.Instant? {
        store.client.connector.isParked ? store.clock.now : store.client.session?.lastAnswer
    }

    func connect(_ wait: ConnectionWait) async throws { _ = try await store.client.connector.connection(wait) }

    func ask(_ attempt: QueueAttempt, until deadline: LeaseClock.Instant) async throws -> QueueAnswer {
        let sent = store.clock.now
        let request = Request(acquire: claimant.queued(at: attempt.queuedAt), mayWait: waitLimit != .none, sent: sent)
        let reply = try await store.client.send(request, until: deadline) { [self] in
            guard case .queued(let place, let ahead, let blocker, let holders) = $0 else { return nil }
            let claim = claimant.claim
            store.client.positions.withLock { $0[claim.owner] = QueuePosition(claim, deadline: waitLimit.deadline) }
            store.client.note(claim.owner, ahead: ahead, behind: holders)
            return store.waiters.admit(claimant.queued(at: place), behind: blocker, ahead: ahead, sent: sent)
        }
        switch reply.answer {
        case .granted(let token): return .granted(ServerGrant(token: token, confirmed: sent))
        case .busy(let contention): return .busy(contention)
        case .limit(let limit): return .otherLimit(limit)
        default:
            guard let queued = reply.admitted else { throw MalformedAnswer() }
            if let position = store.client.positions.withLock({ $0[claimant.claim.owner] }) {
                store.waits(at: position)
            }
            return .queued(queued)
        }
    }

    func withdraw(until deadline: LeaseClock.Instant) async throws -> Contention? {
        let answer = try await store.client.send(Request(.release, claimant.claim), until: deadline).answer
        store.repeater.released(claimant.claim)
        return if case .withdrawn(let contention) = answer { contention } else { nil }
    }

    func hold(_ grant: ServerGrant) throws(LockError) -> HolderSignals { try store.hold(claimant.claim) }

    func failed(isUntouched: Bool) { store.holders.acquireFailed(claimant.claim, isUntouched: isUntouched) }

    func classify(_ error: any Error) -> QueueRefusal {
        guard let error = error as? PostgresError else {
            return QueueRefusal(error, hasBeenConnected: store.client.connector.gate.hasBeenConnected)
        }
        // Other errors can also come after the commit.
        let isCertain = error.isAboutData || error.code.hasPrefix("42") || error.code == "55P03"
        return QueueRefusal(error.isTransient ? .afterPause(warns: true) : .never, isCertain: isCertain)
    }

    func translate(_ error: any Error) -> any Error { store.client.translate(error) }
}
