import DistributedLocks
import Synchronization

extension FaultyStore {
    /// Makes a call, with its fault on the way to the store or on the way back.
    func call<Answer>(_ operation: Operation, on name: LockName? = nil, _ body: () async throws -> Answer) async throws
        -> Answer
    {
        try await call(with: state.withLock { $0.fault(for: operation, on: name) }, body)
    }

    /// Makes a call whose fault has been drawn already.
    func call<Answer>(with fault: Fault?, _ body: () async throws -> Answer) async throws -> Answer {
        try checkLine()
        switch fault {
        case .lostRequest: throw unreachable("the request was lost")
        case .refusal(let error): throw error
        case .stalledRequest: try await gate.pass()
        case .delayedRequest(let delay): try await clock.sleep(for: delay)
        case .lostReply, .stalledReply, .delayedReply, nil: break
        }
        try checkLine()
        let answer = try await body()
        switch fault {
        case .lostReply: throw unreachable("the reply was lost")
        case .stalledReply: try await gate.pass()
        case .delayedReply(let delay): try await clock.sleep(for: delay)
        default: break
        }
        try checkLine()
        return answer
    }

    func checkLine() throws {
        if state.withLock({ $0.isCutOff }) { throw unreachable("the connection is cut off") }
    }

    func unreachable(_ reason: String) -> LockError { .unreachable(store: label, reason: reason) }

    /// Waits in the store until the connection is cut.
    func connected(_ request: LockRequest) async throws -> Acquisition {
        let base = base
        let wait = Task { try await base.acquire(request) }
        let number = state.withLock { state in
            state.nextWait += 1
            state.waits[state.nextWait] = wait
            if state.isCutOff { wait.cancel() }
            return state.nextWait
        }
        defer { state.withLock { _ = $0.waits.removeValue(forKey: number) } }
        do {
            return try await wait.resultPassingCancellation.get()
        } catch is CancellationError where !Task.isCancelled {
            throw unreachable("the connection is cut off")
        }
    }

    /// The grant, with a signal that can be raised from here.
    func signalling(_ grant: Grant) -> Grant {
        let signal = grant.lossSignal ?? LossSignal()
        state.withLock { $0.signals[grant.claim.owner] = signal }
        return Grant(
            claim: grant.claim,
            token: grant.token,
            validity: grant.validity,
            lossSignal: signal,
            contentionSignal: grant.contentionSignal
        )
    }
}

extension FaultyStore {
    /// Neither counts the calls for histories, nor gives them faults, except a cut. A job writes its history beside its
    /// body, so that it would take faults by chance that are meant for its mark.
    package func sparingHistories() -> FaultyStore {
        state.withLock { $0.sparesHistories = true }
        return self
    }
}

extension FaultyStore.State {
    mutating func fault(for operation: FaultyStore.Operation, on name: LockName?) -> Fault? {
        if sparesHistories, name?.text.split(separator: ":").last?.hasPrefix("dlock-history") == true { return nil }
        return script.fault(for: operation)
    }
}
