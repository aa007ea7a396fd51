package import DistributedLocks
import Synchronization

extension QueueClient {
    /// The waiters of one lock, and the timer of their heartbeats.
    struct Queue {
        /// Differs from that of an earlier queue of the same lock, whose last waiter has left.
        let number: UInt64
        let sender: any HeartbeatSending
        var waiters: WaiterQueue
        var timer: (ticket: Timers.Ticket, due: LeaseClock.Instant)?
        /// Whether heartbeats are being sent at this moment.
        var sendsHeartbeats = false
    }

    /// What a store makes of a message about a grant.
    package enum Belief {
        /// Only the server can have sent it, after the waiter's last confirmed request.
        case believed
        /// The waiter asks the server.
        case doubted
        case ignored
    }

    /// Whether any claim waits.
    package var hasWaiters: Bool { state.withLock { !$0.queues.isEmpty } }

    /// Adds a waiter that the server has queued, perhaps again. To be called before any message that came after the
    /// server's answer.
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
                let replaced = enter(record, as: .waiting(slot), &state)
                if state.queues[record.name] == nil {
                    state.lastQueue += 1
                    let waiters = WaiterQueue(random: random)
                    state.queues[record.name] = Queue(number: state.lastQueue, sender: sender, waiters: waiters)
                }
                change(record.name, &state) { $0.admit(waiter, blocker, ahead: ahead, at: clock.now) }
                return replaced
            }
            // An earlier wait of this owner is cancelled. With `again`, the two would replace each other for ever.
            replaced?.announce(.withdrawn, to: store)
            // The server would not have queued a holder.
            if case .holder(let holder) = replaced { holder.lossSignal.raise(holder.lossReason) }
        } catch {
            slot.open(.failed(error))
        }
    }

    /// The server has answered a waiter.
    func confirmPlace(of record: ClaimRecord, behind blocker: Blocker) {
        guard let place = record.place else { return }
        let interval = blocker.heartbeatInterval ?? WaiterQueue.usualInterval(record.claimant.ttl)
        place.wasConfirmed(at: clock.now, interval: interval)
    }

    /// Ends a wait, so that the acquire repeats its request.
    package func askAgain(_ owner: OwnerID) {
        let slot = state.withLock { remove(owner, &$0) }
        slot?.open(.again)
    }

    /// Removes a waiter whose task no longer waits.
    @discardableResult
    func removeWaiter(_ record: ClaimRecord) -> Waiter? {
        state.withLock { state in
            guard case .waiting = record.phase, let waiter = state.waiter(record.owner) else { return nil }
            _ = remove(record.owner, &state)
            return waiter
        }
    }

    /// A message says that a waiter has been granted the lock.
    package func granted(_ owner: OwnerID, _ token: FencingToken, _ belief: (Waiter) -> Belief) {
        let granted = state.withLock { state -> (WaitSlot<ServerGrant>?, Waiter)? in
            guard let waiter = state.waiter(owner) else { return nil }
            switch belief(waiter) {
            case .believed: return (remove(owner, &state), waiter)
            case .doubted: change(waiter.claim.name, &state) { $0.becameFirst(owner, at: clock.now) }
            case .ignored: break
            }
            return nil
        }
        if let (slot, waiter) = granted { slot?.open(.granted(ServerGrant(token: token, confirmed: waiter.confirmed))) }
    }

    /// A message says that a waiter is the first in the queue now.
    package func becameFirst(_ owner: OwnerID) {
        state.withLock { state in
            guard let name = state.waiter(owner)?.claim.name else { return }
            change(name, &state) { $0.becameFirst(owner, at: clock.now) }
        }
    }

    /// A lock has changed whose holder may not hand it over.
    package func lockChanged(_ name: LockName) {
        state.withLock { state in _ = change(name, &state) { $0.lockChanged(at: clock.now) } }
    }

    /// Ends the present waits for some locks.
    package func failWaiters(_ error: LockError, where isMeant: (LockName) -> Bool) {
        let waits = state.withLock { state in
            state.records.inOrder.filter { isMeant($0.name) }.compactMap { remove($0.owner, &state) }
        }
        for wait in waits { wait.open(.failed(error)) }
    }

    /// Takes a waiter out of its queue.
    func remove(_ owner: OwnerID, _ state: inout State) -> WaitSlot<ServerGrant>? {
        guard let record = state.records[owner], let slot = state.endWait(of: record) else { return nil }
        change(record.name, &state) { _ = $0.remove(owner) }
        return slot
    }

    /// Changes the waiters of a lock, and sets the timer for their next heartbeat, which may be due at once.
    @discardableResult
    func change<Result>(_ name: LockName, _ state: inout State, _ body: (inout WaiterQueue) -> Result) -> Result? {
        // Removed while it is changed: otherwise all of its waiters would be copied.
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
        // The last answer sets the next timer.
        guard !queue.sendsHeartbeats, let due = queue.waiters.nextHeartbeat else { return }
        if let timer = queue.timer, timer.due <= due { return }
        timers.cancel(queue.timer?.ticket)
        queue.timer = (timers.schedule(at: due) { [weak self] in self?.timerFired(name) }, due)
    }

    private func timerFired(_ name: LockName) {
        let now = clock.now
        let isDue = state.withLock { state in
            state.queues[name]?.timer = nil
            let isDue = state.queues[name]?.waiters.nextHeartbeat.map { $0 <= now } ?? false
            if !isDue { change(name, &state) { _ in } }
            return isDue
        }
        if isDue { sendHeartbeats(for: name) }
    }
}

extension QueueClient.State {
    fileprivate func waiter(_ owner: OwnerID) -> Waiter? {
        records[owner].flatMap { queues[$0.name]?.waiters[owner] }
    }

    /// Ends the phase of a waiter. Its acquire goes on when the returned slot is opened.
    mutating func endWait(of record: ClaimRecord?) -> WaitSlot<ServerGrant>? {
        guard let record, case .waiting(let slot) = record.phase else { return nil }
        records.move(record, to: .asking)
        return slot
    }
}
