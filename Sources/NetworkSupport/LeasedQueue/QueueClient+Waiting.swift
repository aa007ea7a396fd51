package import DistributedLocks
import Synchronization

// The claims of a `QueueClient` that wait in a server's queue. The store calls in here when the server has queued a
// claim, and when it sends a message about one. The waiting acquire sleeps on a `WaitSlot`, a latch that is opened with
// the outcome once the mutex is unlocked.
//
// A record is in the phase `waiting` exactly while it is in the local `Queue` of its lock. That queue exists only while
// it has waiters, and `updateWaiters` keeps a timer set for their next heartbeat, which keeps them queued on the
// server.

extension QueueClient {
    /// This client's waiters for one lock, and the timer of their heartbeats.
    struct Queue {
        /// Distinguishes this queue from earlier ones of the same lock, so that a late heartbeat of those is ignored.
        let generation: UInt64
        let sender: any HeartbeatSending
        var waiters: WaiterQueue
        var timer: (ticket: Timers.Ticket, due: LeaseClock.Instant)?
        /// Whether a task is sending heartbeats at this moment.
        var isSendingHeartbeats = false
    }

    /// How far a store trusts a message about a grant. Other clients can forge such messages.
    package enum Belief {
        /// Only the server can have sent the message, and did so after the waiter's last confirmed request.
        case believed
        /// The message may be true, so the waiter checks with a heartbeat.
        case doubted
        case ignored
    }

    /// Whether any claim waits.
    package var hasWaiters: Bool { state.withLock { !$0.queues.isEmpty } }

    /// Registers a waiter that the server has queued, perhaps not for the first time. Call this before handling any
    /// message that arrived after the server's reply, since a grant for an unknown waiter is ignored.
    package func admit(
        _ record: ClaimRecord,
        at place: Int64,
        behind blocker: Blocker,
        ahead: Int,
        sent: LeaseClock.Instant,
        on store: any QueueStore
    ) {
        let slot = WaitSlot<ServerGrant>()
        let contention = Contention(holders: blocker.holders, ahead: ahead)
        let waiter = Waiter(claimant: record.claimant.queued(at: place), confirmed: sent, contention: contention)
        let sender = store.heartbeats
        record.markStored()
        record.place?.wasQueued(at: place)
        confirmPlace(of: record, behind: blocker)
        record.state.withLock { state in
            state.admission = ClaimRecord.Admission(slot: slot, contention: contention, queuedAt: place)
            state.wasQueued = true
        }
        do {
            let replaced = try whileOpen { state in
                let replaced = transition(record, to: .waiting(slot), &state)
                if state.queues[record.name] == nil {
                    state.lastGeneration += 1
                    let waiters = WaiterQueue(random: random)
                    state.queues[record.name] = Queue(
                        generation: state.lastGeneration,
                        sender: sender,
                        waiters: waiters
                    )
                }
                updateWaiters(record.name, &state) { $0.admit(waiter, blocker, ahead: ahead, at: clock.now) }
                return replaced
            }
            // An earlier acquire with this owner that still waits is cancelled. If it asked again instead, the two
            // would replace each other forever.
            replaced?.announce(.withdrawn, to: store)
            // The server would not have queued an owner that holds the lock, so an earlier hold has been lost.
            if case .holder(let holder) = replaced { holder.lossSignal.raise(holder.lossReason) }
        } catch {
            slot.open(.failed(error))
        }
    }

    /// Tells the ``KeptPlace`` of a pool's waiter that the server has replied, and when the next reply is due. A late
    /// reply shows an outage.
    func confirmPlace(of record: ClaimRecord, behind blocker: Blocker) {
        guard let place = record.place else { return }
        let interval = blocker.heartbeatInterval ?? WaiterQueue.usualInterval(record.claimant.ttl)
        place.wasConfirmed(at: clock.now, interval: interval)
    }

    /// Ends a wait, so that the acquire repeats its request.
    package func askAgain(_ owner: OwnerID) {
        let slot = state.withLock { dequeue(owner, &$0) }
        slot?.open(.again)
    }

    /// Removes a waiter whose acquire has stopped waiting by itself, so that its slot need not be opened.
    @discardableResult
    func removeWaiter(_ record: ClaimRecord) -> Waiter? {
        state.withLock { state in
            guard case .waiting = record.phase, let waiter = state.waiter(record.owner) else { return nil }
            _ = dequeue(record.owner, &state)
            return waiter
        }
    }

    /// Handles a message that a waiter has been granted the lock. `belief` runs under the mutex.
    package func granted(_ owner: OwnerID, _ token: FencingToken, _ belief: (Waiter) -> Belief) {
        let granted = state.withLock { state -> (WaitSlot<ServerGrant>?, Waiter)? in
            guard let waiter = state.waiter(owner) else { return nil }
            switch belief(waiter) {
            case .believed: return (dequeue(owner, &state), waiter)
            // Treating the waiter as the first one makes its heartbeat due at once.
            case .doubted: updateWaiters(waiter.claim.name, &state) { $0.becameFirst(owner, at: clock.now) }
            case .ignored: break
            }
            return nil
        }
        if let (slot, waiter) = granted { slot?.open(.granted(ServerGrant(token: token, confirmed: waiter.confirmed))) }
    }

    /// Handles a message that a waiter has become the first in the queue: its heartbeat is due at once.
    package func becameFirst(_ owner: OwnerID) {
        state.withLock { state in
            guard let name = state.waiter(owner)?.claim.name else { return }
            updateWaiters(name, &state) { $0.becameFirst(owner, at: clock.now) }
        }
    }

    /// Handles a notification that a lock has changed. If its holder does not hand it over, the first waiter asks the
    /// server again.
    package func lockChanged(_ name: LockName) {
        state.withLock { state in _ = updateWaiters(name, &state) { $0.lockChanged(at: clock.now) } }
    }

    /// Ends the current waits for the matching locks with an error.
    package func failWaiters(_ error: LockError, where matches: (LockName) -> Bool) {
        let waits = state.withLock { state in
            state.records.inOrder.filter { matches($0.name) }.compactMap { dequeue($0.owner, &state) }
        }
        for wait in waits { wait.open(.failed(error)) }
    }

    /// Takes a waiter out of its local queue. Returns its slot, which the caller opens after unlocking.
    func dequeue(_ owner: OwnerID, _ state: inout State) -> WaitSlot<ServerGrant>? {
        guard let record = state.records[owner], let slot = state.endWait(of: record) else { return nil }
        updateWaiters(record.name, &state) { _ = $0.remove(owner) }
        return slot
    }

    /// Changes the waiters of a lock, and sets the timer for their next heartbeat, which may be due at once. Drops the
    /// queue if it has become empty. Returns `nil` if the lock has no queue.
    @discardableResult
    func updateWaiters<Result>(_ name: LockName, _ state: inout State, _ body: (inout WaiterQueue) -> Result)
        -> Result?
    {
        // The queue is taken out of the dictionary, so that copy-on-write does not copy all of its waiters.
        guard var queue = state.queues.removeValue(forKey: name) else { return nil }
        let result = body(&queue.waiters)
        if queue.waiters.isEmpty {
            timers.cancel(queue.timer?.ticket)
        } else {
            reschedule(name, &queue)
            state.queues[name] = queue
        }
        return result
    }

    private func reschedule(_ name: LockName, _ queue: inout Queue) {
        // While a task sends heartbeats, no timer is needed: the task sets it when it ends.
        guard !queue.isSendingHeartbeats, let due = queue.waiters.nextHeartbeat else { return }
        // A timer that fires too early is kept, since `timerFired` then sets it again.
        if let timer = queue.timer, timer.due <= due { return }
        timers.cancel(queue.timer?.ticket)
        queue.timer = (timers.schedule(at: due) { [weak self] in self?.timerFired(name) }, due)
    }

    private func timerFired(_ name: LockName) {
        let now = clock.now
        let isDue = state.withLock { state in
            state.queues[name]?.timer = nil
            let isDue = state.queues[name]?.waiters.nextHeartbeat.map { $0 <= now } ?? false
            if !isDue { updateWaiters(name, &state) { _ in } }
            return isDue
        }
        if isDue { sendHeartbeats(for: name) }
    }
}

extension QueueClient.State {
    fileprivate func waiter(_ owner: OwnerID) -> Waiter? {
        records[owner].flatMap { queues[$0.name]?.waiters[owner] }
    }

    /// Moves a waiting record back to `asking`. Its acquire resumes when the caller opens the returned slot.
    mutating func endWait(of record: ClaimRecord?) -> WaitSlot<ServerGrant>? {
        guard let record, case .waiting(let slot) = record.phase else { return nil }
        records.move(record, to: .asking)
        return slot
    }
}
