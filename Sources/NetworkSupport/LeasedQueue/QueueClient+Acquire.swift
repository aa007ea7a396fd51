package import DistributedLocks
import Synchronization

// The acquire loop of the stores with a queue on the server (Redis, PostgreSQL and Kubernetes): send the request, wait
// in that queue if the lock is taken, and send the request again whenever the outcome is in doubt. A "claim" is one
// such acquire until its release. Repeating is safe, since the server knows a claim by its random owner ID.
//
// No claim may stay on the server unknown to the client, where it would block others. An acquire that returns
// `unavailable` has left nothing there. One that throws may have, so its record stays in the table as `failed` until
// the caller releases the claim.
//
// A queue position is a time of the server. `retries.attempt` carries it to the next request, so that a repeated
// request keeps its place, and `advance` updates it.

extension QueueClient {
    /// Acquires a lock, and waits in its queue if the request allows that; see `LockStore.acquire`.
    package func acquire(_ request: LockRequest, on store: any QueueStore) async throws -> Acquisition {
        let record = try begin(request)
        var retries = AcquireRetries()
        // A waiter for a pool of resources makes several claims in turn, and each takes the position of the one before.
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
                // The server has changed nothing, and the next attempt gets further. Either the store has found the
                // queue position to ask with (for `--next`, or after a Redis batch that takes only free locks), or
                // Kubernetes first had to promote an earlier waiter. Each attempt is a round trip with a deadline.
                case .declined: continue
                // A concurrent release of this claim has reached the server first.
                case .withdrawn: throw CancellationError()
                case .otherLimit(let limit): throw Self.otherLimit(limit, record.claim)
                }
                if let confirmer = store.grantConfirmer, case .granted(let grant) = outcome {
                    if let accepted = confirmer.accepted(grant, of: record) {
                        outcome = .granted(accepted)
                    } else {
                        outcome = try await confirm(grant, record, with: confirmer, on: store, &retries)
                    }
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

    /// Adds the claim to the table before its first request, so that closing knows of it.
    private func begin(_ request: borrowing LockRequest) throws(LockError) -> ClaimRecord {
        // The effort derives the deadline of each step from the caller's wait limit. The nonce is a secret of this
        // client and the server, which tells a real grant message from one that another client has forged.
        let effort = AcquireEffort(request.waitLimit, now: clock.now, requestTimeout: requestTimeout)
        let record = ClaimRecord(request, nonce: random.next(), effort: effort)
        try whileOpen { $0.records.add(record) }
        return record
    }

    /// Ends an acquire without a grant, and wakes a `close` that waits for it.
    private func endAcquire(_ record: ClaimRecord, as phase: ClaimRecord.Phase) {
        state.withLock { state in
            // In any other phase, a concurrent release or closing has taken the record over.
            if case .asking = record.phase { state.records.move(record, to: phase) }
        }
        record.state.withLock { $0.acquireEnd }?.open(())
    }

    /// Sends the request, with retries, until the server replies. Marks the record as "stored", which means that the
    /// server may have the claim, as soon as an attempt may have taken effect.
    @inline(__always)
    private func ask(_ record: ClaimRecord, on store: any QueueStore, _ retries: inout AcquireRetries) async throws
        -> QueueAnswer
    {
        while true {
            var wasSent = false
            do {
                if !store.isConnected(for: record) { try await connect(record, on: store, retries) }
                // The client may have closed while connecting. Closing sends no release to a server without a
                // connection, so a request that left now would leave its claim behind.
                guard !isClosed else { throw RequestFailure.closed }
                wasSent = true
                let deadline = retries.effort(of: record).replyDeadline(at: clock.now)
                let answer = try await store.ask(record, retries.attempt, until: deadline)
                retries.reset()
                if case .declined(let place) = answer {
                    retries.attempt.advance(queuedAt: place)
                    record.turn?.attemptFailed()
                } else {
                    record.markStored()
                }
                return answer
            } catch let early as OutOfTurn {
                try await awaitTurn(early, record, on: store, &retries)
            } catch {
                record.turn?.attemptFailed()
                // `isCertain` means that the request has certainly had no effect.
                if wasSent, !store.classify(error, of: record).isCertain { record.markStored() }
                // Like `retry`, this returns if another attempt is allowed. It also turns a reply that is overdue at
                // the end of the wait into a timeout, if the server is otherwise responsive.
                try await retryAsking(after: error, record, on: store, &retries)
            }
        }
    }

    /// Waits for the earlier requests of a run. That counts as a wait for the server's reply, which they lack.
    @inline(never)
    private func awaitTurn(
        _ early: OutOfTurn,
        _ record: ClaimRecord,
        on store: any QueueStore,
        _ retries: inout AcquireRetries
    ) async throws {
        if early.isRetry { record.markStored() }
        let deadline = retries.effort(of: record).replyDeadline(at: clock.now)
        if try await early.wait(until: deadline, on: clock, record.interruption) { return }
        try await retryAsking(after: RequestFailure.overdue, record, on: store, &retries)
    }

    private func connect(_ record: ClaimRecord, on store: any QueueStore, _ retries: AcquireRetries) async throws {
        let wait = retries.effort(of: record).connectionWait(at: clock.now)
        // The interruption ends this step, like the wait in the queue, when the service closes.
        try await record.interruption.running { try await store.connect(for: record, wait) }
    }

    /// The error for a claim on a semaphore that is in use with `limit` permits.
    private static func otherLimit(_ limit: Int, _ claim: LockClaim) -> LockError {
        guard case .permit(let wanted) = claim.mode else { return .invalid("\"\(claim.name)\" is a semaphore") }
        return .invalid("the semaphore \"\(claim.name)\" is in use with \(limit) permits; \(wanted) were requested")
    }

    /// Sleeps until a queued claim is granted, times out, fails, or has to send its request again.
    private func wait(
        _ record: ClaimRecord,
        on store: any QueueStore,
        _ onQueued: (@Sendable (Contention) -> Void)?,
        _ attempt: inout QueueAttempt
    ) async throws -> WaitOutcome<ServerGrant> {
        // Before it returns `queued`, the store registers the waiter with `admit`, which leaves this admission: the
        // queue position, and a one-shot `slot` for the outcome. The server's grant and the timer race to fill it.
        guard let admission = record.state.withLock({ $0.admission.take() }) else { return .again }
        onQueued?(admission.contention)
        attempt.advance(queuedAt: admission.queuedAt)
        let ticket = record.effort.waitLimit.deadline.map { deadline in
            timers.schedule(at: deadline) { admission.slot.open(.outOfTime(Contention())) }
        }
        defer { timers.cancel(ticket) }
        do {
            switch try await record.interruption.value(of: admission.slot) {
            // The lease counts from the last confirmed request. If little of it is left, ask again, which renews it.
            case .granted(let grant) where clock.now >= grant.confirmed.advanced(by: reliance(on: record) * 4 / 5):
                return .again
            case .outOfTime: return .outOfTime(try await withdraw(record, on: store))
            case let outcome: return outcome
            }
        } catch {
            removeWaiter(record)
            throw error
        }
    }

    /// Takes a waiter whose time is up out of the server's queue. If the server has granted it the lock in the same
    /// moment, this releases the lock, since the caller's timeout came first.
    ///
    /// - Returns: The holders and the waiters ahead, as far as they are known.
    private func withdraw(_ record: ClaimRecord, on store: any QueueStore) async throws -> Contention {
        let last = removeWaiter(record)?.contention ?? Contention()
        do {
            // A reconnect would take too long. The acquire fails, and the caller releases the claim later.
            guard store.isConnected(for: record) else { throw RequestFailure.overdue }
            return try await store.withdraw(record, until: clock.now.advanced(by: AcquireEffort.grace)) ?? last
        } catch {
            throw timeout(after: error, record, on: store, last) ?? store.translate(error, of: record)
        }
    }

    /// Has the store confirm a grant, for example by waiting for replicas, and retries after errors.
    ///
    /// - Returns: The confirmed grant, or `again` if the server has lost the claim.
    /// - Throws: The error of the last attempt, or a cancellation.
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
