package import DistributedLocks
import Synchronization

extension QueueClient {
    /// Takes a claim, or waits in the queue for it; see `LockStore.acquire`.
    package func acquire(_ request: LockRequest, on store: any QueueStore) async throws -> Acquisition {
        let record = try begin(request)
        var retries = AcquireRetries()
        if let time = record.place?.beginRequest() { retries.attempt.advance(queuedAt: time) }
        var onQueued = request.onQueued
        do {
            while true {
                let answer = try await ask(record, on: store, &retries)
                var outcome: WaitOutcome<ServerGrant>
                switch answer {
                case .granted(let grant): outcome = .granted(grant)
                case .queued: outcome = try await wait(record, on: store, onQueued.take(), &retries.attempt)
                case .busy(let contention): outcome = .outOfTime(contention)
                case .declined: continue
                case .withdrawn: throw CancellationError()
                case .otherLimit(let limit): throw Self.otherLimit(limit, record.claim)
                }
                if let confirmer = store.grantConfirmer, case .granted(let grant) = outcome {
                    outcome = try await confirm(grant, record, with: confirmer, on: store, &retries)
                }
                switch outcome {
                case .granted(let grant): return .granted(try hold(record, grant, on: store))
                case .again: continue
                case .failed(let error): throw error
                case .outOfTime(let contention):
                    endAcquire(record, as: .ended)
                    return .unavailable(contention)
                }
            }
        } catch {
            endAcquire(record, as: .failed)
            throw isClosed && !Task.isCancelled ? LockError.closed(store: label) : error
        }
    }

    /// Enters a claim before its first request, so that closing knows of it.
    private func begin(_ request: borrowing LockRequest) throws(LockError) -> ClaimRecord {
        let effort = AcquireEffort(request.waitLimit, now: clock.now, requestTimeout: requestTimeout)
        let record = ClaimRecord(request, nonce: random.next(), effort: effort)
        try whileOpen { $0.records.add(record) }
        return record
    }

    /// Ends an acquire without a grant.
    private func endAcquire(_ record: ClaimRecord, as phase: ClaimRecord.Phase) {
        state.withLock { state in
            // A release may have taken the claim over.
            if case .asking = record.phase { state.records.move(record, to: phase) }
        }
        record.state.withLock { $0.acquireEnd }?.open(())
    }

    /// Sends the request until the server answers it.
    @inline(__always)
    private func ask(_ record: ClaimRecord, on store: any QueueStore, _ retries: inout AcquireRetries) async throws
        -> QueueAnswer
    {
        while true {
            var wasSent = false
            do {
                if !store.isConnected(for: record) { try await connect(record, on: store) }
                // Closing skips the servers that it has no connection to.
                guard !isClosed else { throw RequestFailure.closed }
                wasSent = true
                let deadline = record.effort.replyDeadline(at: clock.now)
                let answer = try await store.ask(record, retries.attempt, until: deadline)
                retries.reset()
                if case .declined(let place) = answer {
                    retries.attempt.advance(queuedAt: place)
                } else {
                    record.markStored()
                }
                return answer
            } catch {
                if wasSent, !store.classify(error, of: record).isCertain { record.markStored() }
                try await retryAsking(after: error, record, on: store, &retries)
            }
        }
    }

    private func connect(_ record: ClaimRecord, on store: any QueueStore) async throws {
        let wait = record.effort.connectionWait(at: clock.now)
        try await record.interruption.running { try await store.connect(for: record, wait) }
    }

    private static func otherLimit(_ limit: Int, _ claim: LockClaim) -> LockError {
        guard case .permit(let wanted) = claim.mode else { return .invalid("\"\(claim.name)\" is a semaphore") }
        return .invalid("the semaphore \"\(claim.name)\" is in use with \(limit) permits; \(wanted) were requested")
    }

    /// Waits in the queue.
    private func wait(
        _ record: ClaimRecord,
        on store: any QueueStore,
        _ onQueued: (@Sendable (Contention) -> Void)?,
        _ attempt: inout QueueAttempt
    ) async throws -> WaitOutcome<ServerGrant> {
        guard let admission = record.state.withLock({ $0.admission.take() }) else { return .again }
        onQueued?(admission.contention)
        attempt.advance(queuedAt: admission.queuedAt)
        let ticket = record.effort.waitLimit.deadline.map { deadline in
            timers.schedule(at: deadline) { admission.slot.open(.outOfTime(Contention())) }
        }
        defer { timers.cancel(ticket) }
        do {
            switch try await record.interruption.value(of: admission.slot) {
            // If most of the lease has passed already, the server has to confirm it first.
            case .granted(let grant) where clock.now >= grant.confirmed.advanced(by: record.claimant.ttl * 4 / 5):
                return .again
            case .outOfTime: return .outOfTime(try await withdraw(record, on: store))
            case let outcome: return outcome
            }
        } catch {
            removeWaiter(record)
            throw error
        }
    }

    /// Takes an expired waiter out of the queue. If the waiter has been granted the lock in the same moment, the grant
    /// is given back: the caller's time ended first.
    ///
    /// - Returns: The holders and the waiters ahead, as far as they are known.
    private func withdraw(_ record: ClaimRecord, on store: any QueueStore) async throws -> Contention {
        let last = removeWaiter(record)?.contention ?? Contention()
        do {
            // Without a connection the answer would come too late: the claim is withdrawn after the reconnect.
            guard store.isConnected(for: record) else { throw RequestFailure.overdue }
            return try await store.withdraw(record, until: clock.now.advanced(by: AcquireEffort.grace)) ?? last
        } catch {
            throw timeout(after: error, record, on: store, last) ?? store.translate(error, of: record)
        }
    }

    /// Makes sure that a grant will last. If the server no longer has it, the request has to be repeated.
    private func confirm(
        _ grant: ServerGrant,
        _ record: ClaimRecord,
        with confirmer: any GrantConfirming,
        on store: any QueueStore,
        _ retries: inout AcquireRetries
    ) async throws -> WaitOutcome<ServerGrant> {
        let start = clock.now
        while true {
            do {
                guard let confirmed = try await confirmer.confirm(grant, of: record, since: start) else {
                    return .again
                }
                return .granted(confirmed)
            } catch {
                try await retry(after: error, record, on: store, &retries)
            }
        }
    }
}
