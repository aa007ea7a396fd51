package import DistributedLocks
import Logging
import Synchronization

/// Carries the heartbeats of a ``QueueClient`` to its server.
package protocol HeartbeatSending: Sendable {
    /// Sends one heartbeat on the present connection, and waits for the answer. Does not wait for a connection.
    func send(_ heartbeat: Heartbeat) async throws

    /// How waits end if the server keeps refusing their heartbeats with this error; `nil` if they continue.
    func outcome(ofRefusal error: any Error) -> WaitOutcome<ServerGrant>?
}

/// One request that confirms some waiters of one lock.
package struct Heartbeat: Sendable {
    package let name: LockName
    fileprivate let client: QueueClient
    /// See ``QueueClient/Queue/number``.
    fileprivate let queue: UInt64
    fileprivate let owners: [OwnerID]

    /// Names those that still wait, and has the request sent, in one step. So a waiter that leaves is withdrawn by a
    /// later request, and no heartbeat lets it join again.
    ///
    /// - Parameter send: Runs under a mutex. It also learns whether the server has to report the next change of the
    ///   lock.
    /// - Returns: What `send` returns; `nil` if none of them waits.
    package func compose<Request>(_ send: ([Claimant], _ isWatching: Bool) -> Request) -> Request? {
        client.state.withLock { state in
            guard state.queues[name]?.number == queue, let claimants = state.queues[name]?.waiters.sending(owners),
                !claimants.isEmpty
            else { return nil }
            return send(claimants, state.queues[name]?.waiters.wantsInvalidation ?? false)
        }
    }

    /// Notes the answer for the claimants that were sent. To be called before any message that came after it.
    package func answered(_ answer: HeartbeatAnswer, for claimants: [Claimant], sent: LeaseClock.Instant) {
        let granted = client.state.withLock { state -> [(WaitSlot<ServerGrant>?, ServerGrant)] in
            guard state.queues[name]?.number == queue else { return [] }
            for claimant in claimants {
                guard let record = state.records[claimant.claim.owner] else { continue }
                client.confirmPlace(of: record, behind: answer.blocker)
            }
            let granted = client.change(name, &state) {
                $0.heartbeatAnswered(answer, owners: claimants.map(\.claim.owner), sent: sent, at: client.clock.now)
            }
            return (granted ?? []).map { waiter, token in
                let slot = state.endWait(of: state.records[waiter.claim.owner])
                return (slot, ServerGrant(token: token, confirmed: waiter.confirmed))
            }
        }
        for (slot, grant) in granted { slot?.open(.granted(grant)) }
    }
}

extension QueueClient {
    /// Sends a heartbeat for each waiter of some locks: the server may have forgotten them.
    package func confirmWaiters(where isMeant: (LockName) -> Bool) {
        let names = state.withLock { state in
            let names = state.queues.keys.filter(isMeant).sorted()
            for name in names { change(name, &state) { $0.everythingChanged(at: clock.now) } }
            return names
        }
        // At once, before the requests that wait for a connection: a release among them would pass our own waiters
        // over, if the server has removed them while their client did not listen.
        for name in names { sendHeartbeats(for: name) }
    }

    /// Sends the heartbeats for the waiters of a lock that are due, one request after the other.
    func sendHeartbeats(for name: LockName) {
        let started = state.withLock { state -> (UInt64, any HeartbeatSending)? in
            guard let queue = state.queues[name], !queue.sendsHeartbeats else { return nil }
            state.queues[name]?.sendsHeartbeats = true
            return (queue.number, queue.sender)
        }
        guard let (number, sender) = started else { return }
        tasks.start {
            do {
                while let batch = self.nextBatch(for: name, number) {
                    try await sender.send(Heartbeat(name: name, client: self, queue: number, owners: batch))
                }
            } catch {
                self.logger.debug("Cannot confirm waiters", metadata: ["lock.name": "\(name)", "error": "\(error)"])
                self.heartbeatFailed(for: name, number, sender.outcome(ofRefusal: error))
            }
        }
    }

    /// The waiters whose heartbeat is due. Without any, the heartbeats stop until the timer starts them again.
    private func nextBatch(for name: LockName, _ number: UInt64) -> [OwnerID]? {
        state.withLock { state in
            guard state.queues[name]?.number == number else { return nil }
            if let batch = change(name, &state, { $0.nextBatch(at: clock.now) }), !batch.isEmpty { return batch }
            stopHeartbeats(for: name, number, &state)
            return nil
        }
    }

    /// A heartbeat is repeated soon. If the server goes on to refuse them, it passes the waiters over: their waits end.
    private func heartbeatFailed(for name: LockName, _ number: UInt64, _ outcome: WaitOutcome<ServerGrant>?) {
        let now = clock.now
        let refused = state.withLock { state -> [WaitSlot<ServerGrant>] in
            guard state.queues[name]?.number == number else { return [] }
            let unconfirmed = outcome == nil ? nil : state.queues[name]?.waiters.unconfirmed(at: now)
            let refused = (unconfirmed ?? []).compactMap { remove($0.claim.owner, &state) }
            change(name, &state) { $0.heartbeatFailed(at: now) }
            stopHeartbeats(for: name, number, &state)
            return refused
        }
        guard let outcome else { return }
        for slot in refused { slot.open(outcome) }
    }

    private func stopHeartbeats(for name: LockName, _ number: UInt64, _ state: inout State) {
        guard state.queues[name]?.number == number else { return }
        state.queues[name]?.sendsHeartbeats = false
        // Sets the timer.
        change(name, &state) { _ in }
    }
}
