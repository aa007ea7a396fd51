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
            var attempt = HeartbeatAttempt(route: Route(slot: keys.slot))
            while let sent = self.sendHeartbeat(for: name, number, &attempt) {
                do {
                    attempt = try await self.nextAttempt(after: sent, attempt, keys)
                } catch {
                    self.logger.debug(
                        "Cannot confirm waiters",
                        metadata: ["lock.name": "\(name)", "error": "\(error)"]
                    )
                    return self.heartbeatFailed(for: name, number, error)
                }
            }
        }
    }

    /// How the next heartbeat of a queue is sent.
    private struct HeartbeatAttempt {
        var route: Route
        /// Whether it names the same waiters as the last one.
        var isRepeated = false
    }

    /// A heartbeat that is under way.
    private typealias SentHeartbeat = (request: PendingRequest, connection: RedisConnection, client: RedisClient)

    /// Waits for the answer, which ``answered(_:owners:sent:for:_:)`` has noted before.
    ///
    /// - Throws: ``RequestFailure`` or ``RESPError``, unless the heartbeat can be repeated now.
    private func nextAttempt(
        after sent: SentHeartbeat,
        _ attempt: HeartbeatAttempt,
        _ keys: LockKeys
    ) async throws -> HeartbeatAttempt {
        var again = HeartbeatAttempt(route: attempt.route, isRepeated: true)
        again.route.isKnown = true
        do {
            let reply = try await sent.request.reply()
            try calls.check(reply, to: .heartbeat, on: sent.connection, of: sent.client)
            await calls.finishHandOver(of: keys, after: HandOverReply(reply))
            return HeartbeatAttempt(route: Route(slot: keys.slot))
        } catch let error as RESPError where error.code == "NOSCRIPT" {
            again.route.isKnown = false
        } catch is RequestFailure where calls.router.target(for: keys.slot)?.client !== sent.client {
            // The slot has got another server meanwhile.
            again.route.detour = nil
        } catch {
            try await calls.router.reroute(&again.route, after: error, until: calls.standardDeadline)
        }
        return again
    }

    /// Sends one heartbeat, if one is due and there is a connection.
    ///
    /// The waiters are named and the request is sent in one step. So a waiter that leaves is withdrawn by a later
    /// request, and no heartbeat lets it join again.
    private func sendHeartbeat(
        for name: LockName,
        _ number: UInt64,
        _ attempt: inout HeartbeatAttempt
    ) -> SentHeartbeat? {
        state.withLock { state in
            guard state.queues[name]?.number == number else { return nil }
            let request = change(name, &state) { queue -> SentHeartbeat? in
                if attempt.isRepeated { queue.repeatBatch() }
                let batch = queue.nextBatch(at: calls.clock.now)
                guard !batch.isEmpty else { return nil }
                let target = attempt.route.detour ?? calls.router.target(for: queue.keys.slot)
                attempt.route.last = target?.node ?? attempt.route.last
                guard let target, let connection = target.client.current else {
                    target?.client.start()
                    queue.heartbeatFailed(at: calls.clock.now)
                    return nil
                }
                let owners = batch.map(\.claim.owner)
                let request = PendingRequest(
                    attempt.route.preface(isWatching: queue.wantsInvalidation),
                    call: HeartbeatRequest(keys: queue.keys, claimants: batch.map(\.claimant), salt: target.salt) {
                        [weak self] in self?.answered($0, owners: owners, sent: $1, for: name, number)
                    },
                    isKnown: attempt.route.isKnown,
                    deadline: calls.standardDeadline,
                    sent: calls.clock.now,
                    silenceLimit: calls.silenceLimit(for: batch.map(\.claimant.ttl))
                )
                target.client.send(request, on: connection, isLocked: true)
                return (request, connection, target.client)
            }
            if let request = request ?? nil { return request }
            stopHeartbeats(for: name, number, &state)
            return nil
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
