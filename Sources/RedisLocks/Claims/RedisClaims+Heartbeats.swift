import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

extension RedisClaims {
    /// Sends a heartbeat for each waiter in some slots: the server may have forgotten them.
    func confirmWaiters(in slots: RouterEvents.Slots) {
        let names = state.withLock { state in
            let names = state.queues.filter { slots($0.value.waiters.keys.slot) }.keys.sorted()
            for name in names { change(name, &state) { $0.everythingChanged(at: calls.clock.now) } }
            return names
        }
        // At once, before the requests that wait for a connection: a release among them would pass our own waiters
        // over, if the server has removed them while their client did not listen.
        for name in names { sendHeartbeats(for: name) }
    }

    /// Sends the heartbeats for the waiters of a lock that are due, one request after the other.
    func sendHeartbeats(for name: LockName) {
        let queue = state.withLock { state -> (number: UInt64, keys: LockKeys)? in
            guard let queue = state.queues[name], !queue.sendsHeartbeats else { return nil }
            state.queues[name]?.sendsHeartbeats = true
            return (queue.number, queue.waiters.keys)
        }
        guard let (number, keys) = queue else { return }
        tasks.start {
            do {
                while let batch = self.nextBatch(for: name, number) {
                    try await self.confirm(batch, name, number, keys)
                }
            } catch {
                self.logger.debug("Cannot confirm waiters", metadata: ["lock.name": "\(name)", "error": "\(error)"])
                self.heartbeatFailed(for: name, number, error)
            }
        }
    }

    /// The waiters whose heartbeat is due. Without any, the heartbeats stop until the timer starts them again.
    private func nextBatch(for name: LockName, _ number: UInt64) -> [OwnerID]? {
        state.withLock { state in
            guard state.queues[name]?.number == number else { return nil }
            if let batch = change(name, &state, { $0.nextBatch(at: calls.clock.now) }), !batch.isEmpty { return batch }
            stopHeartbeats(for: name, number, &state)
            return nil
        }
    }

    /// Sends one heartbeat, and waits for the answer, which ``answered(_:owners:sent:for:_:)`` notes first.
    private func confirm(_ batch: [OwnerID], _ name: LockName, _ number: UInt64, _ keys: LockKeys) async throws {
        let reply = try await calls.route(to: keys.slot, [.repeatable, .immediate], until: calls.standardDeadline) {
            let reply = try await send(batch, name, number, $0)?.reply()
            if let reply { try $0.check(reply, to: .heartbeat) }
            return reply
        }
        if let reply { await calls.finishHandOver(of: keys, after: HandOverReply(reply)) }
    }

    /// Names those that still wait, and sends the request, in one step. So a waiter that leaves is withdrawn by a later
    /// request, and no heartbeat lets it join again.
    private func send(_ batch: [OwnerID], _ name: LockName, _ number: UInt64, _ attempt: RouteAttempt)
        -> PendingRequest?
    {
        state.withLock { state in
            guard state.queues[name]?.number == number, let claimants = state.queues[name]?.waiters.sending(batch),
                let queue = state.queues[name]?.waiters, !claimants.isEmpty
            else { return nil }
            let owners = claimants.map(\.claim.owner)
            let request = PendingRequest(
                attempt.route.preface(isWatching: queue.wantsInvalidation),
                call: HeartbeatRequest(keys: queue.keys, claimants: claimants, salt: attempt.target.salt) {
                    [weak self] in self?.answered($0, owners: owners, sent: $1, for: name, number)
                },
                isKnown: attempt.route.isKnown,
                deadline: calls.standardDeadline,
                sent: calls.clock.now,
                silenceLimit: calls.silenceLimit(for: claimants.map(\.ttl))
            )
            attempt.target.client.send(request, on: attempt.connection, isLocked: true)
            return request
        }
    }

    /// A heartbeat is repeated soon. If the server goes on to refuse them, it passes the waiters over: their waits end.
    private func heartbeatFailed(for name: LockName, _ number: UInt64, _ error: any Error) {
        let now = calls.clock.now
        var refusal: LockError?
        if let error = error as? RESPError, !error.isTransient, !error.isReadOnly {
            refusal = error.lockError(store: calls.configuration.label, doing: "a heartbeat of a waiter")
        }
        let refused = state.withLock { state -> [WaitSlot<ServerGrant>] in
            guard state.queues[name]?.number == number else { return [] }
            let unconfirmed = refusal == nil ? nil : state.queues[name]?.waiters.unconfirmed(at: now)
            let refused = (unconfirmed ?? []).compactMap { remove($0.claim.owner, &state)?.wait }
            change(name, &state) { $0.heartbeatFailed(at: now) }
            stopHeartbeats(for: name, number, &state)
            return refused
        }
        guard let refusal else { return }
        let mayPass = (error as? RESPError)?.lacksReplicas ?? false
        for slot in refused { slot.open(mayPass ? .again : .failed(refusal)) }
    }

    private func stopHeartbeats(for name: LockName, _ number: UInt64, _ state: inout State) {
        guard state.queues[name]?.number == number else { return }
        state.queues[name]?.sendsHeartbeats = false
        // Sets the timer.
        change(name, &state) { _ in }
    }

    private func answered(
        _ answer: HeartbeatAnswer,
        owners: [OwnerID],
        sent: LeaseClock.Instant,
        for name: LockName,
        _ number: UInt64
    ) {
        let granted = state.withLock { state -> [(WaitSlot<ServerGrant>?, ServerGrant)] in
            guard state.queues[name]?.number == number else { return [] }
            let granted = change(name, &state) {
                $0.heartbeatAnswered(answer, owners: owners, sent: sent, at: calls.clock.now)
            }
            return (granted ?? []).map { waiter, token in
                (state.table.remove(waiter.claim.owner)?.wait, ServerGrant(token: token, confirmed: waiter.confirmed))
            }
        }
        for (slot, grant) in granted { slot?.open(.granted(grant)) }
    }
}
