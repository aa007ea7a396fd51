package import DistributedLocks
import Logging
import Synchronization

// Heartbeats keep this client's waiters in the server's queue for a lock. The server skips a waiter whose heartbeats
// have stopped, so that a crashed client blocks nobody. A heartbeat also re-queues a waiter that the server has lost,
// and its reply reveals a grant whose message was lost.
//
// For each lock, `WaiterQueue` says which waiters are due, and a timer calls `sendHeartbeats(for:)`. That starts a
// task, which sends one batch after the other until none is due. Two rules hold: each queue has at most one such task,
// and no heartbeat names a waiter that has left, since that would put it back into the server's queue.

/// The store's part of a heartbeat: encoding the request, sending it, and decoding the reply.
package protocol HeartbeatSending: Sendable {
    /// Sends one heartbeat on the current connection, and waits for the reply. Does not wait for a connection.
    ///
    /// An implementation sends inside ``Heartbeat/compose(_:)``, and passes the reply to
    /// ``Heartbeat/answered(_:for:sent:)``.
    func send(_ heartbeat: Heartbeat) async throws

    /// The outcome for waiters whose heartbeats keep failing with this error; `nil` if they should go on waiting, as in
    /// an outage.
    func outcome(ofRefusal error: any Error) -> WaitOutcome<ServerGrant>?
}

/// One heartbeat request, for a batch of this client's waiters for one lock.
package struct Heartbeat: Sendable {
    package let name: LockName
    fileprivate let client: QueueClient
    /// The generation of the lock's local queue when the batch was chosen. If the lock has another one by now, all
    /// waiters of that queue have left, and this heartbeat is ignored.
    fileprivate let generation: UInt64
    /// The owner IDs of the waiters in the batch.
    fileprivate let owners: [OwnerID]

    /// Calls `send` with those waiters of the batch that still wait.
    ///
    /// The check and `send` run under the client's mutex, so no waiter can leave between the two. The release of a
    /// waiter that leaves therefore follows this heartbeat, and the heartbeat cannot queue that waiter again.
    ///
    /// - Parameter send: Hands the request to the connection, and must not block. `isWatching` says whether the request
    ///   has to ask the server to report the next change of the lock, since its holder will not hand it over.
    /// - Returns: What `send` returns; `nil` if no waiter of the batch is left.
    package func compose<Request>(_ send: ([Claimant], _ isWatching: Bool) -> Request) -> Request? {
        client.state.withLock { state in
            guard state.queues[name]?.generation == generation,
                let claimants = state.queues[name]?.waiters.sending(owners),
                !claimants.isEmpty
            else { return nil }
            return send(claimants, state.queues[name]?.waiters.wantsInvalidation ?? false)
        }
    }

    /// Ends the waits for the lock with an error.
    package func failWaiters(_ error: LockError) { client.failWaiters(error) { $0 == name } }

    /// Applies the server's reply: records that it has confirmed the waiters, and wakes those that it has granted the
    /// lock. Call this before handling any message that arrived after the reply, since a grant by a message counts its
    /// lease from the last confirmation.
    ///
    /// - Parameters:
    ///   - answer: The reply, with one place for each claimant.
    ///   - claimants: The waiters that the request named.
    ///   - sent: The time just before the request was sent.
    package func answered(_ answer: HeartbeatAnswer, for claimants: [Claimant], sent: LeaseClock.Instant) {
        let granted = client.state.withLock { state -> [(WaitSlot<ServerGrant>?, ServerGrant)] in
            guard state.queues[name]?.generation == generation else { return [] }
            for claimant in claimants {
                guard let record = state.records[claimant.claim.owner] else { continue }
                client.confirmPlace(of: record, behind: answer.blocker)
            }
            let granted = client.updateWaiters(name, &state) {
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
    /// Sends a heartbeat for every waiter of the matching locks. A store calls this when the server may have dropped
    /// them, as after a reconnect.
    package func confirmWaiters(where matches: (LockName) -> Bool) {
        let names = state.withLock { state in
            let names = state.queues.keys.filter(matches).sorted()
            for name in names { updateWaiters(name, &state) { $0.everythingChanged(at: clock.now) } }
            return names
        }
        // Sent directly and not by the timer, to get ahead of the requests that wait for the connection. If the server
        // has dropped our waiters meanwhile, a release among those requests would hand the lock past them.
        for name in names { sendHeartbeats(for: name) }
    }

    /// Starts the task that sends the due heartbeats of a lock, unless that task is already running.
    func sendHeartbeats(for name: LockName) {
        let started = state.withLock { state -> (UInt64, any HeartbeatSending)? in
            guard let queue = state.queues[name], !queue.isSendingHeartbeats else { return nil }
            state.queues[name]?.isSendingHeartbeats = true
            return (queue.generation, queue.sender)
        }
        guard let (generation, sender) = started else { return }
        tasks.start {
            do {
                while let batch = self.nextBatch(for: name, generation) {
                    try await sender.send(Heartbeat(name: name, client: self, generation: generation, owners: batch))
                }
            } catch {
                self.logger.debug("Cannot confirm waiters", metadata: ["lock.name": "\(name)", "error": "\(error)"])
                self.heartbeatFailed(for: name, generation, sender.outcome(ofRefusal: error))
            }
        }
    }

    /// Returns the next batch of waiters that are due. `nil` ends the task; the timer starts another one when needed.
    private func nextBatch(for name: LockName, _ generation: UInt64) -> [OwnerID]? {
        state.withLock { state in
            guard state.queues[name]?.generation == generation else { return nil }
            if let batch = updateWaiters(name, &state, { $0.nextBatch(at: clock.now) }), !batch.isEmpty { return batch }
            stopHeartbeats(for: name, generation, &state)
            return nil
        }
    }

    /// Schedules an early retry of a failed heartbeat.
    ///
    /// If the store has given an `outcome` for the error, the waiters that have gone unconfirmed for three intervals
    /// end with it. The server skips them by now, so they would wait in vain.
    private func heartbeatFailed(for name: LockName, _ generation: UInt64, _ outcome: WaitOutcome<ServerGrant>?) {
        let now = clock.now
        let refused = state.withLock { state -> [WaitSlot<ServerGrant>] in
            guard state.queues[name]?.generation == generation else { return [] }
            let unconfirmed = outcome == nil ? nil : state.queues[name]?.waiters.unconfirmed(at: now)
            let refused = (unconfirmed ?? []).compactMap { dequeue($0.claim.owner, &state) }
            updateWaiters(name, &state) { $0.heartbeatFailed(at: now) }
            stopHeartbeats(for: name, generation, &state)
            return refused
        }
        guard let outcome else { return }
        for slot in refused { slot.open(outcome) }
    }

    /// Records that the sending task has ended.
    private func stopHeartbeats(for name: LockName, _ generation: UInt64, _ state: inout State) {
        guard state.queues[name]?.generation == generation else { return }
        state.queues[name]?.isSendingHeartbeats = false
        // An empty update sets the timer for the next heartbeat, which stays unset while the task runs.
        updateWaiters(name, &state) { _ in }
    }
}
