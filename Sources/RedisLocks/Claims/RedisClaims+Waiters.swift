import DistributedLocks
import Synchronization

extension RedisClaims {
    /// The waiters of one lock, and the timer of their heartbeats.
    struct Queue {
        /// Differs from that of an earlier queue of the same lock, whose last waiter has left.
        let number: UInt64
        var waiters: WaiterQueue
        var timer: (ticket: Timers.Ticket, due: LeaseClock.Instant)?
        /// Whether heartbeats are being sent at this moment.
        var sendsHeartbeats = false
    }

    /// Adds a waiter that the server has queued, perhaps again.
    func admit(_ waiter: Waiter, in slot: WaitSlot<ServerGrant>, _ keys: LockKeys, _ blocker: Blocker, ahead: Int) {
        let name = waiter.claim.name
        let isAdmitted = state.withLock { state in
            guard state.table.enter(waiter.claim, at: keys, .waiting(slot)) else { return false }
            state.names[keys.lock] = name
            if state.queues[name] == nil {
                state.lastQueue += 1
                state.queues[name] = Queue(number: state.lastQueue, waiters: WaiterQueue(keys: keys, random: random))
            }
            change(name, &state) { $0.admit(waiter, blocker, ahead: ahead, at: calls.clock.now) }
            return true
        }
        if !isAdmitted { slot.open(.closed(calls.configuration.label)) }
    }

    /// Removes a waiter whose task no longer waits.
    @discardableResult
    func removeWaiter(_ owner: OwnerID) -> Waiter? {
        state.withLock { state in
            guard let waiter = state.waiter(owner) else { return nil }
            remove(owner, &state)
            return waiter
        }
    }

    /// The server of some slots says that a waiter has been granted the lock.
    ///
    /// It is believed if it has the waiter's slot, and knows the nonce that the waiter has there. A waiter that has
    /// come from another node of a cluster still has the nonce of that node, and has to ask.
    func granted(_ owner: OwnerID, _ token: FencingToken, nonce: UInt64, by slots: RouterEvents.Slots) {
        let granted = state.withLock { state -> (WaitSlot<ServerGrant>?, Waiter)? in
            guard let waiter = state.waiter(owner), let slot = state.table[owner]?.place.slot,
                let target = calls.router.target(for: slot)
            else { return nil }
            if slots(slot), waiter.claimant.nonce ^ target.salt == nonce {
                return (remove(owner, &state)?.wait, waiter)
            }
            if target.node != nil { change(waiter.claim.name, &state) { $0.becameFirst(owner, at: calls.clock.now) } }
            return nil
        }
        if let (slot, waiter) = granted { slot?.open(.granted(ServerGrant(token: token, confirmed: waiter.confirmed))) }
    }

    /// The server says that a waiter is the first in the queue now.
    func becameFirst(_ owner: OwnerID) {
        state.withLock { state in
            guard let name = state.waiter(owner)?.claim.name else { return }
            change(name, &state) { $0.becameFirst(owner, at: calls.clock.now) }
        }
    }

    /// A key has changed that a waiter may wait for.
    func awaitedKeyChanged(_ key: KeyBytes) {
        state.withLock { state in
            guard let name = state.names[key] else { return }
            change(name, &state) { $0.lockChanged(at: calls.clock.now) }
        }
    }

    /// Ends the present waits for the locks in some hash slots.
    func failWaiters(_ error: LockError, in slots: RouterEvents.Slots) {
        let waits = state.withLock { state in
            let waiters = state.table.inOrder.filter { $0.wait != nil && slots($0.place.slot) }
            return waiters.compactMap { remove($0.claim.owner, &state)?.wait }
        }
        for wait in waits { wait.open(.failed(error)) }
    }

    /// Changes the waiters of a lock, and sets the timer for their next heartbeat, which may be due at once.
    @discardableResult
    func change<Result>(_ name: LockName, _ state: inout State, _ body: (inout WaiterQueue) -> Result) -> Result? {
        // Removed while it is changed: otherwise all of its waiters would be copied.
        guard var queue = state.queues.removeValue(forKey: name) else { return nil }
        let result = body(&queue.waiters)
        if queue.waiters.isEmpty {
            timers.cancel(queue.timer?.ticket)
            state.names[queue.waiters.keys.lock] = nil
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
        let now = calls.clock.now
        let isDue = state.withLock { state in
            state.queues[name]?.timer = nil
            let isDue = state.queues[name]?.waiters.nextHeartbeat.map { $0 <= now } ?? false
            if !isDue { change(name, &state) { _ in } }
            return isDue
        }
        if isDue { sendHeartbeats(for: name) }
    }
}

extension RedisClaims.State {
    fileprivate func waiter(_ owner: OwnerID) -> Waiter? {
        table[owner].flatMap { queues[$0.claim.name]?.waiters[owner] }
    }
}
